package dev.millrace.engine.timeseries.store;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.value.ModuleType;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Connects the two keys of a compaction {@link Rule}. Each names the other, and the rule is in
 * force only while both do. So deleting, expiring or moving a key needs no change to its partner.
 *
 * <p>Only writes that are propagated may {@link #prune} what remains of such a rule, or replicas
 * would differ.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
public final class RuleLinks {
  private final int entryType;
  private final SlabAllocator memory;
  private final Keyspace keyspace;
  private final Accumulator empty = new Accumulator();
  private ModuleType.@Nullable LinkListener listener;

  RuleLinks(int entryType, SlabAllocator memory, Keyspace keyspace) {
    this.entryType = entryType;
    this.memory = memory;
    this.keyspace = keyspace;
  }

  void onLink(ModuleType.LinkListener value) {
    listener = value;
  }

  /** Reports the partners that an entry names. */
  void report(Database database, long entry) {
    if (listener == null || database == keyspace.scratchDatabase()) {
      return;
    }
    long series = Series.of(entry);
    if (Series.source(series) != 0) {
      listener.linked(Name.bytes(Series.source(series)), Entry.key(entry));
    }
    for (long rule = Series.firstRule(series); rule != 0; rule = Rule.next(rule)) {
      listener.linked(Entry.key(entry), Name.bytes(Rule.destination(rule)));
    }
  }

  /** On a master, deletes the partners that have expired, and so ends their rules. */
  public void expirePartners(Database database, long entry) {
    expire(database, Series.source(Series.of(entry)));
    for (long rule = Series.firstRule(Series.of(entry)); rule != 0; rule = Rule.next(rule)) {
      expire(database, Rule.destination(rule));
    }
  }

  private void expire(Database database, long name) {
    long partner = partner(database, 0, name);
    if (partner != 0 && Entry.hasExpiry(partner) && keyspace.hasPassed(Entry.expireAt(partner))) {
      database.findForWrite(Name.address(name), Name.length(name), keyspace.hashOf(partner));
    }
  }

  /** An expired key counts until it is deleted, as it does on a replica. */
  private long partner(Database database, long entry, long name) {
    if (name == 0) {
      return 0;
    }
    long address = Name.address(name);
    int length = Name.length(name);
    long found = database.findIncludingExpired(address, length, keyspace.hash(address, length));
    return found != 0 && found != entry && Entry.type(found) == entryType ? found : 0;
  }

  private static boolean names(long name, long entry) {
    return name != 0 && Name.is(name, Entry.keyAddress(entry), Entry.keyLength(entry));
  }

  /** The entry of a rule's destination, or 0 if the rule has ended. */
  public long destinationOf(Database database, long source, long rule) {
    long destination = partner(database, source, Rule.destination(rule));
    return destination != 0 && names(Series.source(Series.of(destination)), source)
        ? destination
        : 0;
  }

  /** The entry of the series whose rule writes to this one, or 0. */
  public long sourceOf(Database database, long destination) {
    long source = partner(database, destination, Series.source(Series.of(destination)));
    return source != 0 && ruleBetween(source, destination) != 0 ? source : 0;
  }

  /** The rule of a source that names this destination, or 0. */
  public static long ruleBetween(long source, long destination) {
    long rule = Series.firstRule(Series.of(source));
    while (rule != 0 && !names(Rule.destination(rule), destination)) {
      rule = Rule.next(rule);
    }
    return rule;
  }

  /** The names of an entry's source and destinations, for the rules in force. */
  List<byte[]> partners(Database database, long entry) {
    List<byte[]> names = new ArrayList<>();
    long source = sourceOf(database, entry);
    if (source != 0) {
      names.add(Entry.key(source));
    }
    for (long rule = Series.firstRule(Series.of(entry)); rule != 0; rule = Rule.next(rule)) {
      if (destinationOf(database, entry, rule) != 0) {
        names.add(Name.bytes(Rule.destination(rule)));
      }
    }
    return names;
  }

  /** The number of rules in force. */
  public int count(Database database, long source) {
    int count = 0;
    for (long rule = Series.firstRule(Series.of(source)); rule != 0; rule = Rule.next(rule)) {
      count += destinationOf(database, source, rule) == 0 ? 0 : 1;
    }
    return count;
  }

  /** Creates a rule between two entries. */
  public void create(
      Database database,
      long source,
      long destination,
      Aggregator aggregator,
      long duration,
      long alignment) {
    prune(database, source);
    prune(database, destination);
    long end = Series.of(source) + Series.RULES;
    while (Memory.getLong(end) != 0) {
      end = Memory.getLong(end) + Rule.NEXT;
    }
    long rule = allocateAt(end, Entry.keyAddress(destination), Entry.keyLength(destination));
    Rule.define(rule, aggregator, duration, alignment);
    empty.begin(aggregator).store(rule);
    setName(
        Series.of(destination) + Series.SOURCE, Entry.keyAddress(source), Entry.keyLength(source));
    report(database, destination);
  }

  /** Allocates an undefined rule, and stores its address at the end of a list. */
  long allocateAt(long end, long nameAddress, int nameLength) {
    long rule = memory.allocateZeroed(Rule.BYTES);
    Memory.putLong(end, rule);
    setName(rule + Rule.DESTINATION, nameAddress, nameLength);
    return rule;
  }

  /** Deletes the rule between two entries. */
  public void delete(Database database, long source, long destination) {
    database.aboutToChange(keyspace.hashOf(destination));
    Name.replace(memory, Series.of(destination) + Series.SOURCE, 0);
    prune(database, source);
  }

  /** Removes this entry's half of the rules that have ended. */
  public void prune(Database database, long entry) {
    database.aboutToChange(keyspace.hashOf(entry));
    long series = Series.of(entry);
    if (sourceOf(database, entry) == 0) {
      Name.replace(memory, series + Series.SOURCE, 0);
    }
    for (long field = series + Series.RULES; Memory.getLong(field) != 0; ) {
      long rule = Memory.getLong(field);
      if (destinationOf(database, entry, rule) == 0) {
        removeAt(field);
      } else {
        field = rule + Rule.NEXT;
      }
    }
  }

  void removeAt(long field) {
    long rule = Memory.getLong(field);
    Name.replace(memory, rule + Rule.DESTINATION, 0);
    Name.replace(memory, field, Rule.next(rule));
  }

  /** Gives the partners of an entry its new name. */
  void rename(Database database, long entry, long address, int length) {
    prune(database, entry);
    long source = sourceOf(database, entry);
    if (source != 0) {
      // An ended rule of the source may have had a destination of the new name.
      prune(database, source);
      setName(ruleBetween(source, entry) + Rule.DESTINATION, address, length);
    }
    for (long rule = Series.firstRule(Series.of(entry)); rule != 0; rule = Rule.next(rule)) {
      long destination = partner(database, entry, Rule.destination(rule));
      database.aboutToChange(keyspace.hashOf(destination));
      setName(Series.of(destination) + Series.SOURCE, address, length);
    }
  }

  private void setName(long field, long address, int length) {
    Name.replace(memory, field, Name.create(memory, address, length));
  }
}

package dev.millrace.engine.rewrite;

import static dev.millrace.engine.rewrite.CommandWriter.ascii;

import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.QuicklistCursor;
import dev.millrace.engine.value.ValueTypes;
import dev.millrace.engine.value.hash.HashType;
import dev.millrace.engine.value.list.ListType;
import dev.millrace.engine.value.stream.StreamHead;
import dev.millrace.engine.value.stream.StreamType;

/**
 * Rewrites a value as a series of short commands, because a single RESTORE of a large value would
 * block all clients.
 *
 * <p>Owned by: the thread that reads the RDB.
 */
public final class ValueParts {
  private static final byte[] SETRANGE = ascii("SETRANGE");
  private static final byte[] RPUSH = ascii("RPUSH");
  private static final byte[] HSET = ascii("HSET");
  private static final byte[] HPEXPIREAT = ascii("HPEXPIREAT");
  private static final byte[] FIELDS = ascii("FIELDS");
  private static final byte[] SADD = ascii("SADD");
  private static final byte[] ZADD = ascii("ZADD");

  private final CommandWriter out;
  private final ValueTypes types;
  private final StreamParts streams;
  private final QuicklistCursor cursor = new QuicklistCursor();
  private final Element element = new Element();

  public ValueParts(CommandWriter out, ValueTypes types) {
    this.out = out;
    this.types = types;
    this.streams = new StreamParts(out, types.streams());
  }

  /** How many elements a collection has. */
  public long elements(long entry) {
    return switch (Entry.type(entry)) {
      case Entry.LIST -> types.lists().length(entry);
      case Entry.HASH -> types.hashes().length(entry);
      case Entry.SET -> types.sets().size(entry);
      case Entry.ZSET -> types.sortedSets().size(entry);
      case Entry.STREAM -> StreamHead.length(StreamType.of(entry));
      default -> 1;
    };
  }

  /** Whether this value's type can be built incrementally by commands. */
  public boolean isSplittable(long entry) {
    return !Entry.isModuleValue(entry);
  }

  /** Emits the commands that recreate a collection. */
  public void write(long entry) {
    switch (Entry.type(entry)) {
      case Entry.LIST -> list(entry);
      case Entry.HASH -> hash(entry);
      case Entry.SET -> {
        Series members = series(SADD, entry);
        types.sets().forEach(entry, member -> members.next().element(member));
        members.end();
      }
      case Entry.ZSET -> {
        Series members = series(ZADD, entry);
        types
            .sortedSets()
            .forEach(entry, (member, score) -> members.next().real(score).element(member));
        members.end();
      }
      case Entry.STREAM -> streams.write(entry);
      default -> throw new IllegalArgumentException("no parts of type " + Entry.type(entry));
    }
  }

  private Series series(byte[] command, long entry) {
    return new Series(out, command, Entry.keyAddress(entry), Entry.keyLength(entry));
  }

  private void list(long entry) {
    ListType lists = types.lists();
    Series elements = series(RPUSH, entry);
    for (lists.seek(entry, 0, cursor); cursor.isOnElement(); cursor.next()) {
      cursor.read(element);
      elements.next().element(element);
    }
    elements.end();
  }

  private void hash(long entry) {
    HashType hashes = types.hashes();
    Series fields = series(HSET, entry);
    hashes.forEach(entry, (field, value) -> fields.next().element(field).element(value));
    fields.end();
    if (Entry.hasExpiringFields(entry)) {
      hashes.forEach(entry, (field, value) -> expire(hashes, entry, field));
    }
  }

  private void expire(HashType hashes, long entry, Element field) {
    // field.address() would not work for an integer-encoded field. It is safe here, because a hash
    // with expiring fields encodes every field as a string.
    long at = hashes.expireAt(entry, field.address(), field.length());
    if (at != HashType.NO_EXPIRY) {
      out.word(HPEXPIREAT).bytes(Entry.keyAddress(entry), Entry.keyLength(entry)).number(at);
      out.word(FIELDS).number(1).element(field).end();
    }
  }

  /**
   * Emits a string as SETRANGE commands. The last byte goes first, so that the receiver allocates
   * the string only once.
   */
  public void string(long keyAddress, int keyLength, long address, long bytes) {
    long last = bytes - 1;
    out.word(SETRANGE).bytes(keyAddress, keyLength).number(last).bytes(address + last, 1).end();
    for (long at = 0; at < last; at += CommandWriter.BYTES) {
      int part = (int) Math.min(CommandWriter.BYTES, last - at);
      out.word(SETRANGE).bytes(keyAddress, keyLength).number(at).bytes(address + at, part).end();
    }
  }
}

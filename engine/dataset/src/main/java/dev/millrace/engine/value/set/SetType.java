package dev.millrace.engine.value.set;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.DictWalks;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.struct.Intset;
import dev.millrace.engine.struct.Listpack;
import dev.millrace.engine.value.EncodingLimits;
import dev.millrace.engine.value.ItemTable;
import dev.millrace.engine.value.Packed;
import dev.millrace.engine.value.PackedOrTable;
import dev.millrace.engine.value.Sample;
import java.util.random.RandomGenerator;

/**
 * The set type. A set of up to {@code set-max-intset-entries} integers is an intset; any other set
 * of up to {@code set-max-listpack-entries} members is a listpack; a large set is a dict of {@link
 * MemberItem}s. A set is never converted back to a more compact encoding.
 *
 * <p>A set is never empty: the caller must delete the key after removing the last member. A method
 * that returns an entry may have relocated it. Member arguments must not point into the set being
 * modified.
 *
 * <p>Owned by: executor thread.
 */
public final class SetType extends PackedOrTable {
  static final int INTSET = 0;
  static final int LISTPACK = 1;
  static final int TABLE = 2;

  /** Maximum listpack overhead per member. */
  private static final int MEMBER_OVERHEAD_BYTES = 16;

  private static final long INTSET_MEMBERS_MAX = 1 << 27;

  private final SlabAllocator memory;
  private final EncodingLimits settings;
  private final RandomGenerator random;
  private final ItemTable table;

  /** A second table view, which allows lookups in one set while iterating over another. */
  private final ItemTable walked;

  private final SetRdb rdb;

  /** Scratch buffer for formatting an integer. */
  private final long text;

  private final Element visited = new Element();
  private final EntryVisitor visitItem = this::visitItem;
  private MemberVisitor visitor = member -> {};
  private boolean changed;

  public SetType(
      SlabAllocator memory,
      EncodingLimits settings,
      Keyspace keyspace,
      Region scratch,
      DictWalks walks) {
    super(memory);
    this.memory = memory;
    this.settings = settings;
    this.random = keyspace.random();
    this.table = new ItemTable(memory, MemberItem.KEYS, walks);
    this.walked = new ItemTable(memory, MemberItem.KEYS, walks);
    this.rdb = new SetRdb(this);
    this.text = scratch.address();
  }

  // Reading

  public boolean isListpack(long entry) {
    return Entry.encoding(entry) == LISTPACK;
  }

  @Override
  protected boolean isTable(long entry) {
    return Entry.encoding(entry) == TABLE;
  }

  @Override
  protected ItemTable table() {
    return table;
  }

  /** Number of members. */
  public long size(long entry) {
    return switch (Entry.encoding(entry)) {
      case INTSET -> Intset.count(Packed.address(entry));
      case LISTPACK -> Listpack.count(Packed.address(entry));
      default -> ItemTable.size(entry);
    };
  }

  public boolean contains(long entry, long address, int length) {
    switch (Entry.encoding(entry)) {
      case INTSET -> {
        return Decimal.isLong(address, length)
            && Intset.contains(Packed.address(entry), Decimal.parse(address, length));
      }
      case LISTPACK -> {
        long lp = Packed.address(entry);
        return Listpack.find(lp, Listpack.first(lp), address, length, 0) != 0;
      }
      default -> {
        return ItemTable.find(entry, MemberItem.KEYS, address, length) != 0;
      }
    }
  }

  /** As {@link #contains(long, long, int)}, for a member of another set. */
  public boolean contains(long entry, Element member) {
    if (!member.isInteger()) {
      return contains(entry, member.address(), member.length());
    }
    long number = member.integer();
    switch (Entry.encoding(entry)) {
      case INTSET -> {
        return Intset.contains(Packed.address(entry), number);
      }
      case LISTPACK -> {
        long lp = Packed.address(entry);
        return Listpack.findInteger(lp, Listpack.first(lp), number, 0) != 0;
      }
      default -> {
        return ItemTable.find(entry, MemberItem.KEYS, text, Decimal.format(number, text)) != 0;
      }
    }
  }

  /** Visits every member: in ascending order for an intset, otherwise in unspecified order. */
  public void forEach(long entry, MemberVisitor to) {
    switch (Entry.encoding(entry)) {
      case INTSET -> {
        long set = Packed.address(entry);
        int count = Intset.count(set);
        for (int i = 0; i < count; i++) {
          visited.number(Intset.get(set, i));
          to.visit(visited);
        }
      }
      case LISTPACK -> {
        long lp = Packed.address(entry);
        for (int pos = Listpack.first(lp); pos != 0; pos = Listpack.next(lp, pos)) {
          Listpack.read(lp, pos, visited);
          to.visit(visited);
        }
      }
      default -> {
        visitor = to;
        walked.open(entry);
        walked.dict.forEach(visitItem);
      }
    }
  }

  private void visitItem(long item) {
    visited.string(MemberItem.address(item), MemberItem.length(item));
    visitor.visit(visited);
  }

  /**
   * Runs one SSCAN step. A member that is present for the whole scan is visited at least once. A
   * small set is scanned in a single step.
   *
   * @return the next cursor, 0 at the end
   */
  public long scan(long entry, long cursor, MemberVisitor to) {
    if (Entry.encoding(entry) != TABLE) {
      forEach(entry, to);
      return 0;
    }
    visitor = to;
    walked.open(entry);
    return walked.dict.scan(cursor, visitItem);
  }

  /** Picks a random member, approximately uniformly. */
  public void random(long entry, Element member) {
    switch (Entry.encoding(entry)) {
      case INTSET -> {
        long set = Packed.address(entry);
        member.number(Intset.get(set, random.nextInt(Intset.count(set))));
      }
      case LISTPACK -> {
        long lp = Packed.address(entry);
        Listpack.read(lp, Listpack.seek(lp, random.nextInt(Listpack.count(lp))), member);
      }
      default -> {
        table.open(entry);
        long item = table.randomItem(random);
        member.string(MemberItem.address(item), MemberItem.length(item));
      }
    }
  }

  /** Visits {@code count} distinct random members, or all members if there are fewer. */
  public void sample(long entry, long count, MemberVisitor to) {
    long size = size(entry);
    if (count >= size) {
      forEach(entry, to);
    } else if (Entry.encoding(entry) == TABLE) {
      visitor = to;
      walked.open(entry);
      Sample.of(walked.dict, count, random, visitItem);
    } else {
      long[] left = {size, count};
      forEach(
          entry,
          member -> {
            if (Sample.selectsNext(left, random)) {
              to.visit(member);
            }
          });
    }
  }

  // Writing

  /**
   * Creates an empty set under a key that does not exist. The caller must then add the given
   * member.
   *
   * @return the entry
   */
  public long create(
      Database database, long keyAddress, int keyLength, long hash, long address, int length) {
    boolean number = Decimal.isLong(address, length);
    return create(database, keyAddress, keyLength, hash, number, Database.NO_EXPIRY);
  }

  long create(
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      boolean asIntset,
      long expireAt) {
    if (!asIntset) {
      return Packed.createListpack(
          database, keyAddress, keyLength, hash, Entry.SET, LISTPACK, expireAt);
    }
    int bytes = Intset.EMPTY_BYTES;
    long entry =
        database.put(keyAddress, keyLength, hash, Entry.SET, INTSET, false, bytes, expireAt);
    Intset.create(Entry.inlineAddress(entry));
    return entry;
  }

  /**
   * Adds a member; {@link #changed} reports whether it was new.
   *
   * @return the entry
   */
  public long add(Database database, long entry, long hash, long address, int length) {
    long current = entry;
    if (Entry.encoding(current) == INTSET) {
      if (Decimal.isLong(address, length)) {
        return addNumber(database, current, hash, Decimal.parse(address, length));
      }
      current = convertIntset(database, current, hash, length);
    }
    if (Entry.encoding(current) == LISTPACK) {
      long lp = Packed.address(current);
      changed = Listpack.find(lp, Listpack.first(lp), address, length, 0) == 0;
      if (!changed) {
        return current;
      }
      int bytes = Listpack.bytes(lp);
      if (fitsListpack(Listpack.count(lp) + 1L, length, bytes + (long) length)) {
        int growth = Listpack.encodedBytes(address, length);
        current = packed.reserve(database, current, hash, bytes, bytes + growth);
        lp = Packed.address(current);
        Listpack.insert(lp, Listpack.end(lp), address, length);
        return current;
      }
      current = convertToTable(database, current, hash);
    }
    database.aboutToChange(hash);
    table.open(current);
    changed = addTo(table, address, length);
    table.store(current);
    return current;
  }

  private boolean fitsListpack(long members, int longestMember, long bytes) {
    return members <= settings.setMaxListpackEntries()
        && longestMember <= settings.setMaxListpackValue()
        && bytes + members * MEMBER_OVERHEAD_BYTES <= Packed.LISTPACK_BYTES_MAX;
  }

  private boolean addTo(ItemTable to, long address, int length) {
    long memberHash = Memory.hash(address, length);
    if (to.dict.find(address, length, memberHash) != 0) {
      return false;
    }
    to.insert(MemberItem.create(memory, address, length), memberHash);
    return true;
  }

  private long addNumber(Database database, long entry, long hash, long number) {
    long set = Packed.address(entry);
    int index = Intset.find(set, number);
    changed = index < 0;
    if (!changed) {
      return entry;
    }
    int bytes = Intset.bytes(set);
    int needed = Intset.bytesWith(set, number);
    long grown = packed.reserve(database, entry, hash, bytes, needed);
    set = Packed.address(grown);
    Intset.add(set, index, number);
    return Intset.count(set) > intsetMax() ? convertIntset(database, grown, hash, 0) : grown;
  }

  /** Maximum number of members in an intset. */
  long intsetMax() {
    return Math.min(settings.setMaxIntsetEntries(), INTSET_MEMBERS_MAX);
  }

  /**
   * Removes a member; {@link #changed} reports whether it was present. The caller must delete the
   * key if the set becomes empty.
   *
   * @return the entry
   */
  public long remove(Database database, long entry, long hash, long address, int length) {
    changed = false;
    switch (Entry.encoding(entry)) {
      case INTSET -> {
        return Decimal.isLong(address, length)
            ? removeNumber(database, entry, hash, Decimal.parse(address, length))
            : entry;
      }
      case LISTPACK -> {
        long lp = Packed.address(entry);
        int pos = Listpack.find(lp, Listpack.first(lp), address, length, 0);
        return removeAt(database, entry, hash, pos);
      }
      default -> {
        database.aboutToChange(hash);
        table.open(entry);
        changed = table.remove(address, length);
        table.store(entry);
        return entry;
      }
    }
  }

  /** Like {@link #remove(Database, long, long, long, int)}, for a member read from this set. */
  public long remove(Database database, long entry, long hash, Element member) {
    if (!member.isInteger()) {
      return remove(database, entry, hash, member.address(), member.length());
    }
    changed = false;
    switch (Entry.encoding(entry)) {
      case INTSET -> {
        return removeNumber(database, entry, hash, member.integer());
      }
      case LISTPACK -> {
        long lp = Packed.address(entry);
        int pos = Listpack.findInteger(lp, Listpack.first(lp), member.integer(), 0);
        return removeAt(database, entry, hash, pos);
      }
      default -> {
        return remove(database, entry, hash, text, member.copyTo(text));
      }
    }
  }

  private long removeNumber(Database database, long entry, long hash, long number) {
    long set = Packed.address(entry);
    int index = Intset.find(set, number);
    changed = index >= 0;
    if (!changed) {
      return entry;
    }
    database.aboutToChange(hash);
    Intset.remove(set, index);
    return packed.shrink(database, entry, hash, Intset.bytes(set));
  }

  private long removeAt(Database database, long entry, long hash, int pos) {
    changed = pos != 0;
    if (!changed) {
      return entry;
    }
    long lp = Packed.address(entry);
    database.aboutToChange(hash);
    Listpack.remove(lp, pos, 1);
    return packed.shrink(database, entry, hash, Listpack.bytes(lp));
  }

  /** Whether the last {@link #add} or {@link #remove} modified the set. */
  public boolean changed() {
    return changed;
  }

  /** Creates a temporary set that is not stored under a key. */
  public MemberSet collect() {
    return new MemberSet(memory);
  }

  /**
   * Stores a non-empty temporary set under a key, replacing any existing value.
   *
   * @return the entry
   */
  public long store(MemberSet from, Database database, long keyAddress, int keyLength, long hash) {
    long entry;
    if (from.wasNumbersOnly(intsetMax())) {
      entry = create(database, keyAddress, keyLength, hash, true, Database.NO_EXPIRY);
    } else if (fitsListpack(from.size(), from.longest(), from.size() * from.longest())) {
      entry = create(database, keyAddress, keyLength, hash, false, Database.NO_EXPIRY);
    } else {
      entry =
          database.put(
              keyAddress,
              keyLength,
              hash,
              Entry.SET,
              TABLE,
              true,
              ItemTable.STATE_BYTES,
              Database.NO_EXPIRY);
      from.table.store(entry);
      from.detachTable();
      return entry;
    }
    long[] current = {entry};
    from.forEach(
        member -> current[0] = add(database, current[0], hash, member.address(), member.length()));
    return current[0];
  }

  // Conversions

  /**
   * Converts an intset to a listpack. Converts to a hash table instead if one more member of the
   * given length would exceed the listpack limits.
   */
  private long convertIntset(Database database, long entry, long hash, int memberLength) {
    long set = Packed.address(entry);
    int count = Intset.count(set);
    int longest = memberLength;
    if (count > 0) {
      longest = Math.max(longest, Decimal.length(Intset.get(set, 0)));
      longest = Math.max(longest, Decimal.length(Intset.get(set, count - 1)));
    }
    if (!fitsListpack(count + 1L, longest, (count + 1L) * longest)) {
      return convertToTable(database, entry, hash);
    }
    database.aboutToChange(hash);
    int bytes = Listpack.EMPTY_BYTES;
    for (int i = 0; i < count; i++) {
      bytes += Listpack.encodedBytes(Intset.get(set, i));
    }
    long lp = memory.allocate(bytes);
    Listpack.create(lp);
    for (int i = 0; i < count; i++) {
      Listpack.insert(lp, Listpack.end(lp), Intset.get(set, i));
    }
    boolean outside = Entry.isExternal(entry);
    database.encode(entry, hash, LISTPACK, false);
    long converted = packed.reserve(database, entry, hash, 0, bytes);
    Memory.copy(lp, Packed.address(converted), bytes);
    memory.free(lp);
    if (outside) {
      memory.free(set);
    }
    return converted;
  }

  /** Turns a small set into a table. */
  private long convertToTable(Database database, long entry, long hash) {
    database.aboutToChange(hash);
    table.create(size(entry));
    forEach(
        entry,
        member -> {
          if (member.isInteger()) {
            addTo(table, text, member.copyTo(text));
          } else {
            addTo(table, member.address(), member.length());
          }
        });
    long converted = packed.releaseForTable(database, entry, hash, TABLE, ItemTable.STATE_BYTES);
    table.store(converted);
    return converted;
  }

  /** Stores an intset under a new key, converting it if it exceeds the configured limit. */
  long adoptIntset(
      Database database, long keyAddress, int keyLength, long hash, long set, long expireAt) {
    long entry =
        packed.create(
            database,
            keyAddress,
            keyLength,
            hash,
            Entry.SET,
            INTSET,
            set,
            Intset.bytes(set),
            expireAt);
    return Intset.count(set) > intsetMax() ? convertIntset(database, entry, hash, 0) : entry;
  }

  /**
   * Formats an integer into the scratch buffer and returns its address, valid until the next call.
   */
  long numberText(long number) {
    Decimal.format(number, text);
    return text;
  }

  // ValueType implementation

  @Override
  public String name() {
    return "set";
  }

  @Override
  public String encodingName(long entry) {
    return switch (Entry.encoding(entry)) {
      case INTSET -> "intset";
      case LISTPACK -> settings.usesRedis70Names() ? "hashtable" : "listpack";
      default -> "hashtable";
    };
  }

  @Override
  public long membersDict(long entry) {
    return Entry.encoding(entry) == TABLE ? Entry.inlineAddress(entry) : 0;
  }

  @Override
  public void duplicate(long from, long to) {
    if (Entry.encoding(from) != TABLE) {
      long value = Packed.address(from);
      boolean numbers = Entry.encoding(from) == INTSET;
      packed.duplicate(from, to, numbers ? Intset.bytes(value) : Listpack.bytes(value));
      return;
    }
    table.create(ItemTable.size(from));
    walked.open(from);
    walked.dict.forEach(item -> addTo(table, MemberItem.address(item), MemberItem.length(item)));
    table.store(to);
  }

  @Override
  protected Rdb rdb() {
    return rdb;
  }
}

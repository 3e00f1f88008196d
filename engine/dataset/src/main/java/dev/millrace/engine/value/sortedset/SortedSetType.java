package dev.millrace.engine.value.sortedset;

import dev.millrace.engine.keyspace.CompactionCursor;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.DictWalks;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.struct.Listpack;
import dev.millrace.engine.struct.Tree;
import dev.millrace.engine.struct.TreeCursor;
import dev.millrace.engine.value.EncodingLimits;
import dev.millrace.engine.value.ItemTable;
import dev.millrace.engine.value.Packed;
import dev.millrace.engine.value.PackedOrTable;

/**
 * The sorted set type: members ordered by score, then by their bytes. A small sorted set is a
 * listpack of member/score pairs ({@link ScoredPack}, {@link Packed}). A large one is a dict plus a
 * counted tree over the same items ({@link ScoredTable}), so a rank lookup takes one tree descent.
 * The limits are {@code zset-max-listpack-entries} and {@code zset-max-listpack-value}; a large
 * sorted set is never converted back.
 *
 * <p>A sorted set is never empty: the caller must delete the key after removing the last member. A
 * method that returns an entry may have relocated it. Member arguments must not point into the
 * sorted set.
 *
 * <p>Rank 0 has the lowest score. Owned by: executor thread.
 */
public final class SortedSetType extends PackedOrTable {
  static final int LISTPACK = 0;
  static final int TABLE = 1;

  private final SlabAllocator memory;
  private final EncodingLimits settings;
  private final DictWalks walks;
  private final ScoredPack pack;
  private final ScoredTable table;
  private final SortedSetRdb rdb;
  private final SortedSetCursor inner;
  private final TreeCursor slot = new TreeCursor();
  private final Element element = new Element();
  private final EntryVisitor visitItem = this::visitItem;
  private ScoredMemberVisitor visitor = (member, score) -> {};
  private double score;

  public SortedSetType(SlabAllocator memory, EncodingLimits settings, DictWalks walks) {
    super(memory);
    this.memory = memory;
    this.walks = walks;
    this.settings = settings;
    this.pack = new ScoredPack(memory);
    this.table = new ScoredTable(memory, walks);
    this.rdb = new SortedSetRdb(this, memory, walks);
    this.inner = new SortedSetCursor(pack);
  }

  // Reading

  /** Number of members. */
  public long size(long entry) {
    return isTable(entry) ? ItemTable.size(entry) : ScoredPack.size(Packed.address(entry));
  }

  /** Whether the member exists; if so, {@link #score()} returns its score. */
  public boolean find(long entry, long address, int length) {
    if (isTable(entry)) {
      long item = ItemTable.find(entry, ScoredItem.KEYS, address, length);
      if (item != 0) {
        score = ScoredItem.score(item);
      }
      return item != 0;
    }
    long lp = Packed.address(entry);
    int pos = ScoredPack.find(lp, address, length);
    if (pos != 0) {
      score = pack.score(lp, pos);
    }
    return pos != 0;
  }

  /** Like {@link #find(long, long, int)}, for a member read from another collection. */
  public boolean find(long entry, Element member) {
    if (!member.isInteger()) {
      return find(entry, member.address(), member.length());
    }
    if (isTable(entry)) {
      long text = memory.allocate(Decimal.MAX_LENGTH);
      boolean found = find(entry, text, member.copyTo(text));
      memory.free(text);
      return found;
    }
    long lp = Packed.address(entry);
    int pos = Listpack.findInteger(lp, Listpack.first(lp), member.integer(), 1);
    if (pos != 0) {
      score = pack.score(lp, pos);
    }
    return pos != 0;
  }

  /** Score of the member that was found last. */
  public double score() {
    return score;
  }

  /** Rank of a member, or -1 when it is not there. */
  public long rank(long entry, long address, int length) {
    if (isTable(entry)) {
      table.open(entry);
      long item = table.find(address, length);
      return item == 0 ? -1 : table.rank(item);
    }
    long lp = Packed.address(entry);
    int pos = ScoredPack.find(lp, address, length);
    return pos == 0 ? -1 : ScoredPack.rank(lp, pos);
  }

  /**
   * Counts the members whose score is below the bound. If {@code orEqual} is true, equal scores
   * count too.
   */
  public long countBelow(long entry, double bound, boolean orEqual) {
    if (!isTable(entry)) {
      return pack.countBelow(Packed.address(entry), bound, orEqual);
    }
    table.open(entry);
    table.tree.seek(ScoredItem.prefix(bound), orEqual ? Tree.AFTER_ALL : Tree.BEFORE_ALL, slot);
    return slot.rank();
  }

  /**
   * Counts the members before a lexicographic bound. As in Redis, the result is meaningful only if
   * all members have the same score.
   *
   * @param from number of members already known to precede the bound
   */
  public long countBefore(long entry, MemberPlace bound, long from) {
    if (!isTable(entry)) {
      return pack.countBefore(Packed.address(entry), bound, from);
    }
    table.open(entry);
    return Math.max(from, table.tree.countBefore(bound));
  }

  /** Creates an unpositioned cursor. */
  public SortedSetCursor cursor() {
    return new SortedSetCursor(pack);
  }

  /** Positions the cursor at a rank; returns false if it is out of range. */
  public boolean at(long entry, long rank, SortedSetCursor cursor) {
    if (isTable(entry)) {
      table.open(entry);
      return table.tree.select(rank, cursor.onTree());
    }
    long lp = Packed.address(entry);
    return cursor.onListpack(lp, rank < 0 ? 0 : ScoredPack.at(lp, rank));
  }

  /** Visits every member: in sort order for a listpack, otherwise in unspecified order. */
  public void forEach(long entry, ScoredMemberVisitor to) {
    if (isTable(entry)) {
      visitor = to;
      table.open(entry);
      table.dict.forEach(visitItem);
      return;
    }
    forEachOfListpack(Packed.address(entry), to);
  }

  private void forEachOfListpack(long lp, ScoredMemberVisitor to) {
    for (int pos = Listpack.first(lp); pos != 0; pos = ScoredPack.next(lp, pos)) {
      double memberScore = pack.score(lp, pos);
      Listpack.read(lp, pos, element);
      to.visit(element, memberScore);
    }
  }

  private void visitItem(long item) {
    element.string(ScoredItem.address(item), ScoredItem.length(item));
    visitor.visit(element, ScoredItem.score(item));
  }

  /**
   * Runs one ZSCAN step. A member that is present for the whole scan is visited at least once. A
   * small sorted set is scanned in a single step.
   *
   * @return the next cursor, 0 at the end
   */
  public long scan(long entry, long cursor, ScoredMemberVisitor to) {
    if (!isTable(entry)) {
      forEach(entry, to);
      return 0;
    }
    visitor = to;
    table.open(entry);
    return table.dict.scan(cursor, visitItem);
  }

  // Writing

  /**
   * Creates an empty sorted set under a key that does not exist. The caller must then add a member.
   *
   * @param firstLength length of the first member, which determines the initial encoding
   * @return the entry
   */
  public long create(
      Database database, long keyAddress, int keyLength, long hash, int firstLength) {
    if (settings.zsetMaxListpackEntries() == 0 || firstLength > settings.zsetMaxListpackValue()) {
      table.create(0);
      return put(database, keyAddress, keyLength, hash, table, Database.NO_EXPIRY);
    }
    return Packed.createListpack(
        database, keyAddress, keyLength, hash, Entry.ZSET, LISTPACK, Database.NO_EXPIRY);
  }

  /**
   * Adds a member, which must not be present yet.
   *
   * @return the entry
   */
  public long add(
      Database database, long entry, long hash, double newScore, long address, int length) {
    long current = entry;
    if (!isTable(current)) {
      long lp = Packed.address(current);
      int bytes = Listpack.bytes(lp);
      if (fits(ScoredPack.size(lp) + 1L, length, (long) bytes + length)) {
        int newBytes = bytes + pack.pairBytes(newScore, address, length);
        current = packed.reserve(database, current, hash, bytes, newBytes);
        pack.insert(Packed.address(current), newScore, address, length);
        return current;
      }
      current = convert(database, current, hash);
    } else {
      database.aboutToChange(hash);
      table.open(current);
    }
    try {
      table.insert(newScore, address, length);
    } finally {
      table.store(current);
    }
    return current;
  }

  /**
   * Whether a sorted set is small enough for the listpack encoding.
   *
   * @param longest the length of its longest member
   */
  boolean fits(long members, long longest, long bytes) {
    return members <= settings.zsetMaxListpackEntries()
        && longest <= settings.zsetMaxListpackValue()
        && bytes <= Packed.LISTPACK_BYTES_MAX;
  }

  /**
   * Updates the score of an existing member.
   *
   * @return the entry
   */
  public long changeScore(
      Database database, long entry, long hash, double newScore, long address, int length) {
    database.aboutToChange(hash);
    if (isTable(entry)) {
      table.open(entry);
      try {
        table.changeScore(table.find(address, length), newScore);
      } finally {
        table.store(entry);
      }
      return entry;
    }
    long lp = Packed.address(entry);
    Listpack.remove(lp, ScoredPack.find(lp, address, length), 2);
    int bytes = Listpack.bytes(lp);
    int newBytes = bytes + pack.pairBytes(newScore, address, length);
    long current = packed.reserve(database, entry, hash, bytes, newBytes);
    pack.insert(Packed.address(current), newScore, address, length);
    return current;
  }

  /**
   * Adds a member that was read from another sorted set, or updates its score.
   *
   * @param exists whether this sorted set has the member
   * @return the entry
   */
  public long set(
      Database database, long entry, long hash, double newScore, Element member, boolean exists) {
    long text = member.isInteger() ? memory.allocate(Decimal.MAX_LENGTH) : member.address();
    int length = member.isInteger() ? member.copyTo(text) : member.length();
    long changed =
        exists
            ? changeScore(database, entry, hash, newScore, text, length)
            : add(database, entry, hash, newScore, text, length);
    if (member.isInteger()) {
      memory.free(text);
    }
    return changed;
  }

  /**
   * Removes an existing member. The caller must delete the key if the set becomes empty.
   *
   * @return the entry
   */
  public long remove(Database database, long entry, long hash, long address, int length) {
    database.aboutToChange(hash);
    if (isTable(entry)) {
      table.open(entry);
      table.remove(table.find(address, length));
      table.store(entry);
      return entry;
    }
    long lp = Packed.address(entry);
    Listpack.remove(lp, ScoredPack.find(lp, address, length), 2);
    return packed.shrink(database, entry, hash, Listpack.bytes(lp));
  }

  /**
   * Removes the members in a rank range. To remove all members, delete the key instead.
   *
   * @return the entry
   */
  public long removeRange(Database database, long entry, long hash, long firstRank, long members) {
    database.aboutToChange(hash);
    if (isTable(entry)) {
      table.open(entry);
      table.removeRange(firstRank, members);
      table.store(entry);
      return entry;
    }
    long lp = Packed.address(entry);
    ScoredPack.remove(lp, firstRank, members);
    return packed.shrink(database, entry, hash, Listpack.bytes(lp));
  }

  /**
   * Converts a sorted set from a listpack to a {@link ScoredTable}. The caller can then use {@link
   * #table} without opening it.
   */
  private long convert(Database database, long entry, long hash) {
    database.aboutToChange(hash);
    fill(table, Packed.address(entry));
    long converted = packed.releaseForTable(database, entry, hash, TABLE, ScoredTable.STATE_BYTES);
    table.store(converted);
    return converted;
  }

  /**
   * Builds a table from a listpack. Returns false if it has left out a duplicate member, for which
   * the listpacks of a file are not checked.
   */
  boolean fill(ScoredTable into, long lp) {
    into.create(ScoredPack.size(lp));
    for (int pos = Listpack.first(lp); pos != 0; pos = ScoredPack.next(lp, pos)) {
      double memberScore = pack.score(lp, pos);
      Listpack.read(lp, pos, element);
      long item = ScoredItem.create(memory, memberScore, element);
      long itemHash = ScoredItem.KEYS.hash(item);
      if (into.dict.find(ScoredItem.address(item), ScoredItem.length(item), itemHash) != 0) {
        memory.free(item);
      } else {
        into.insert(item, itemHash);
      }
    }
    return into.dict.size() == ScoredPack.size(lp);
  }

  public SortedSetBuilder builder() {
    return new SortedSetBuilder(this, new ScoredTable(memory, walks), pack, memory);
  }

  /** Stores a table as a key's value. The key's entry takes ownership of the table's memory. */
  long put(
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      ScoredTable from,
      long expireAt) {
    long entry =
        database.put(
            keyAddress,
            keyLength,
            hash,
            Entry.ZSET,
            TABLE,
            true,
            ScoredTable.STATE_BYTES,
            expireAt);
    from.store(entry);
    return entry;
  }

  /** Stores a copy of a listpack under a key. */
  long put(Database database, long keyAddress, int keyLength, long hash, long lp, long expireAt) {
    return packed.create(
        database,
        keyAddress,
        keyLength,
        hash,
        Entry.ZSET,
        LISTPACK,
        lp,
        Listpack.bytes(lp),
        expireAt);
  }

  public boolean isListpack(long entry) {
    return !isTable(entry);
  }

  /** Whether the listpack encoding stores this score as an integer. */
  public static boolean isStoredAsInteger(double score) {
    return ScoredPack.isIntegral(score);
  }

  @Override
  protected boolean isTable(long entry) {
    return Entry.encoding(entry) == TABLE;
  }

  @Override
  protected ItemTable table() {
    return table.items;
  }

  ScoredPack pack() {
    return pack;
  }

  EncodingLimits settings() {
    return settings;
  }

  // ValueType implementation

  @Override
  public String name() {
    return "zset";
  }

  @Override
  public String encodingName(long entry) {
    return isTable(entry) ? "skiplist" : "listpack";
  }

  @Override
  public long externalBytes(long entry) {
    return super.externalBytes(entry) + (isTable(entry) ? table.treeBytes(entry) : 0);
  }

  @Override
  public long membersDict(long entry) {
    return Entry.encoding(entry) == TABLE ? Entry.inlineAddress(entry) : 0;
  }

  @Override
  public boolean freeSome(long entry, int effort) {
    return (isTable(entry) && table.freeSomeOfTree(entry, effort)) || super.freeSome(entry, effort);
  }

  @Override
  protected boolean compactTable(long entry, CompactionCursor cursor, BlockMover mover) {
    return table.compact(entry, cursor, mover);
  }

  @Override
  public void duplicate(long from, long to) {
    if (!isTable(from)) {
      packed.duplicate(from, to, Listpack.bytes(Packed.address(from)));
      return;
    }
    ScoredTable copy = new ScoredTable(memory, walks);
    copy.create(ItemTable.size(from));
    for (boolean on = at(from, 0, inner); on; on = inner.next()) {
      Element member = inner.member();
      copy.insert(inner.score(), member.address(), member.length());
    }
    copy.store(to);
  }

  @Override
  protected Rdb rdb() {
    return rdb;
  }
}

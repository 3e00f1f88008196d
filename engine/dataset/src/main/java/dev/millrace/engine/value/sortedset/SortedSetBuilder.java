package dev.millrace.engine.value.sortedset;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.Listpack;

/**
 * Collects members and scores in any order. The result can be stored as a sorted set, or read in
 * order and discarded. Used for loading and for the results of ZUNION and related commands.
 *
 * <p>Call {@link #begin}; then {@link #find}, {@link #add} and {@link #changeScore}; then {@link
 * #order}. Always finish with {@link #store} or {@link #discard}, to avoid leaking memory.
 *
 * <p>Owned by: executor thread.
 */
public final class SortedSetBuilder {
  private final SortedSetType type;
  private final ScoredTable table;
  private final ScoredPack pack;
  private final SlabAllocator memory;
  private long number;
  private long longest;
  private long memberBytes;

  SortedSetBuilder(SortedSetType type, ScoredTable table, ScoredPack pack, SlabAllocator memory) {
    this.type = type;
    this.table = table;
    this.pack = pack;
    this.memory = memory;
  }

  /** Starts an empty set, presized for about {@code members} members. */
  public void begin(long members) {
    table.create(members);
    number = memory.allocate(Decimal.MAX_LENGTH);
    longest = 0;
    memberBytes = 0;
  }

  /** Number of members so far. */
  public long size() {
    return table.dict.size();
  }

  /**
   * Returns the member's handle, or 0 if the member is absent. The handle is valid until the build
   * ends.
   */
  public long find(long address, int length) {
    return table.find(address, length);
  }

  /** Like {@link #find(long, int)}, for a member read from another collection. */
  public long find(Element member) {
    if (!member.isInteger()) {
      return table.find(member.address(), member.length());
    }
    int length = member.copyTo(number);
    return table.find(number, length);
  }

  /** Handle of the member that was added last. */
  public long last() {
    return table.last();
  }

  /** Score of a member by its handle. */
  public double score(long member) {
    return ScoredItem.score(member);
  }

  /** Changes a score. Must not be called after {@link #order}. */
  public void changeScore(long member, double score) {
    assert table.tree.size() == 0 : "the members are in order already";
    ScoredItem.score(member, score);
  }

  /** Adds a member, which must not be present yet. */
  public void add(double score, long address, int length) {
    table.insertUnordered(score, address, length);
    longest = Math.max(longest, length);
    memberBytes += length;
  }

  /** Adds a member, which must not be present yet. */
  public void add(double score, Element member) {
    table.insertUnordered(score, member);
    longest = Math.max(longest, member.length());
    memberBytes += member.length();
  }

  /** Removes a member by its handle. Must not be called after {@link #order}. */
  public void remove(long member) {
    assert table.tree.size() == 0 : "the members are in order already";
    table.removeUnordered(member);
  }

  /**
   * Adds a new member, and treats a score of -0 as ZADD does. While the set is small enough for a
   * listpack, -0 becomes 0.
   *
   * @param expected the final number of members, or 0 if unknown
   */
  public void addToGrowing(double score, Element member, long expected) {
    boolean small =
        type.fits(
            Math.max(expected, size() + 1),
            Math.max(longest, member.length()),
            memberBytes + member.length());
    add(small && score == 0 ? 0 : score, member);
  }

  /** Sorts the members. No additions or changes are allowed afterwards. */
  public void order() {
    table.order();
  }

  /**
   * Positions the cursor at a rank; returns false if it is out of range. The members must be
   * sorted.
   */
  public boolean at(long rank, SortedSetCursor cursor) {
    return table.tree.select(rank, cursor.onTree());
  }

  /**
   * Stores the members under a key, replacing any existing value. The set must be non-empty and
   * sorted. The configured limits determine the encoding.
   *
   * @return the entry
   */
  public long store(
      Database database, long keyAddress, int keyLength, long hash, long expireAtMillis) {
    return store(database, keyAddress, keyLength, hash, expireAtMillis, false);
  }

  /**
   * Stores the members under a key, like the public {@link #store} method.
   *
   * @param fromZiplist whether the members were loaded from a ziplist. If true, this method ignores
   *     {@code zset-max-listpack-value} and preserves scores of -0
   */
  long store(
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long expireAtMillis,
      boolean fromZiplist) {
    if (!type.fits(size(), fromZiplist ? 0 : longest, memberBytes)) {
      memory.free(number);
      return type.put(database, keyAddress, keyLength, hash, table, expireAtMillis);
    }
    SortedSetCursor cursor = type.cursor();
    long bytes = Listpack.EMPTY_BYTES;
    for (boolean on = at(0, cursor); on; on = cursor.next()) {
      Element member = cursor.member();
      boolean asNumber = isNumber(cursor.score(), fromZiplist);
      bytes += pack.pairBytes(cursor.score(), asNumber, member.address(), member.length());
    }
    long lp = memory.allocate(bytes);
    Listpack.create(lp);
    for (boolean on = at(0, cursor); on; on = cursor.next()) {
      Element member = cursor.member();
      double score = cursor.score();
      boolean asNumber = isNumber(score, fromZiplist);
      pack.insertAt(lp, Listpack.end(lp), score, asNumber, member.address(), member.length());
    }
    discard();
    long entry = type.put(database, keyAddress, keyLength, hash, lp, expireAtMillis);
    memory.free(lp);
    return entry;
  }

  private static boolean isNumber(double score, boolean keepsMinusZero) {
    boolean minusZero = score == 0 && Double.doubleToRawLongBits(score) != 0;
    return ScoredPack.isIntegral(score) && !(keepsMinusZero && minusZero);
  }

  /** Frees all members and buffers. */
  public void discard() {
    memory.free(number);
    table.discard();
  }
}

package dev.millrace.engine.value.sortedset;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.RealParser;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.DictWalks;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.Listpack;
import dev.millrace.engine.struct.TreeCursor;
import dev.millrace.engine.struct.Walk;
import dev.millrace.engine.value.ItemTable;
import dev.millrace.engine.value.Packed;
import dev.millrace.engine.value.PackedOrTable;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import dev.millrace.engine.value.ZiplistReader;
import java.io.IOException;

/**
 * RDB serialization of sorted sets. Like Redis 7.0, writes a listpack (type 17) or members with
 * binary scores in descending order (type 5). Also reads text scores (type 3) and ziplists (type
 * 12).
 *
 * <p>Owned by: executor thread.
 */
final class SortedSetRdb implements PackedOrTable.Rdb {
  private static final int TEXT_SCORES = 3;
  private static final int BINARY_SCORES = 5;
  private static final int ZIPLIST = 12;
  private static final int LISTPACK = 17;

  /** Special length bytes that encode NaN and the infinities in text scores. */
  private static final int NAN = 253;

  private static final int INFINITE = 254;
  private static final int MINUS_INFINITE = 255;

  /** Up to this many members, the check for duplicates compares every member with every other. */
  private static final int PAIRWISE_CHECK_MAX = 128;

  private final SortedSetType type;
  private final SlabAllocator memory;
  private final DictWalks walks;

  /**
   * The table accessor used for saving. It is not shared with commands, because a snapshot may save
   * one sorted set while a command is modifying another.
   */
  private final ScoredTable saved;

  private final TreeCursor slot = new TreeCursor();
  private final RealParser parser = new RealParser();
  private final Element element = new Element();

  SortedSetRdb(SortedSetType type, SlabAllocator memory, DictWalks walks) {
    this.type = type;
    this.memory = memory;
    this.walks = walks;
    this.saved = new ScoredTable(memory, walks);
  }

  @Override
  public boolean reads(int rdbType) {
    return rdbType == TEXT_SCORES
        || rdbType == BINARY_SCORES
        || rdbType == ZIPLIST
        || rdbType == LISTPACK;
  }

  @Override
  public void save(long entry, ValueSink to) {
    if (!type.isTable(entry)) {
      long lp = Packed.address(entry);
      to.type(LISTPACK);
      to.string(lp, Listpack.bytes(lp));
      return;
    }
    to.type(BINARY_SCORES);
    saved.open(entry);
    to.length(saved.tree.size());
    for (boolean on = saved.tree.last(slot); on; on = slot.previous()) {
      saveItem(slot.item(), to);
    }
  }

  /**
   * Starts saving a large sorted set incrementally, in the format of {@link #save} but unordered.
   */
  @Override
  public Walk startSaving(long entry, ValueSink to) {
    to.type(BINARY_SCORES);
    to.length(ItemTable.size(entry));
    return type.table().startWalk(entry, item -> saveItem(item, to));
  }

  private static void saveItem(long item, ValueSink to) {
    to.string(ScoredItem.address(item), ScoredItem.length(item));
    to.eightBytes(Double.doubleToRawLongBits(ScoredItem.score(item)));
  }

  @Override
  public long load(
      int rdbType,
      ValueSource from,
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long expireAt)
      throws IOException {
    if (rdbType == LISTPACK) {
      return loadListpack(from, database, keyAddress, keyLength, hash, expireAt);
    }
    SortedSetBuilder builder = type.builder();
    long members = rdbType == ZIPLIST ? 0 : from.length();
    builder.begin(members);
    boolean complete = false;
    try {
      if (rdbType == ZIPLIST) {
        readZiplist(from, builder);
      } else {
        readMembers(from, members, rdbType == BINARY_SCORES, builder);
      }
      builder.order();
      complete = true;
    } finally {
      if (!complete || builder.size() == 0) {
        builder.discard();
      }
    }
    if (builder.size() == 0) {
      return 0;
    }
    return builder.store(database, keyAddress, keyLength, hash, expireAt, rdbType == ZIPLIST);
  }

  private void readMembers(ValueSource from, long members, boolean binary, SortedSetBuilder builder)
      throws IOException {
    for (long i = 0; i < members; i++) {
      from.string();
      long address = from.address();
      int length = lengthOf(from.bytes());
      if (builder.find(address, length) != 0) {
        throw duplicateMember();
      }
      // Add the member now, with a temporary score of 0. Reading the real score may overwrite the
      // buffer that holds the member's bytes.
      builder.add(0, address, length);
      long member = builder.last();
      double score = binary ? Double.longBitsToDouble(from.eightBytes()) : textScore(from);
      if (Double.isNaN(score)) {
        throw new ValueFormatException("a score is not a number");
      }
      builder.changeScore(member, score);
    }
  }

  private double textScore(ValueSource from) throws IOException {
    int length = from.oneByte();
    switch (length) {
      case NAN:
        return Double.NaN;
      case INFINITE:
        return Double.POSITIVE_INFINITY;
      case MINUS_INFINITE:
        return Double.NEGATIVE_INFINITY;
      default:
        break;
    }
    long text = memory.allocate(length);
    try {
      for (int i = 0; i < length; i++) {
        Memory.putByte(text + i, (byte) from.oneByte());
      }
      parser.parse(text, length);
      if (parser.consumed() == 0) {
        throw new ValueFormatException("a score is not a number");
      }
      return parser.value();
    } finally {
      memory.free(text);
    }
  }

  private void readZiplist(ValueSource from, SortedSetBuilder builder) throws IOException {
    from.string();
    ZiplistReader ziplist = new ZiplistReader();
    ziplist.open(from.address(), from.bytes());
    while (ziplist.next()) {
      ziplist.read(element);
      if (builder.find(element) != 0) {
        throw duplicateMember();
      }
      builder.add(0, element);
      long member = builder.last();
      if (!ziplist.next()) {
        throw new ValueFormatException("a member has no score");
      }
      double score = ziplist.isInteger() ? ziplist.integer() : text(ziplist);
      if (Double.isNaN(score)) {
        throw new ValueFormatException("a score is not a number");
      }
      builder.changeScore(member, score);
    }
  }

  private double text(ZiplistReader ziplist) {
    parser.parse(ziplist.address(), ziplist.length());
    return parser.value();
  }

  private long loadListpack(
      ValueSource from, Database database, long keyAddress, int keyLength, long hash, long expireAt)
      throws IOException {
    from.listpack();
    long lp = from.address();
    int members = ScoredPack.size(lp);
    if ((Listpack.count(lp) & 1) != 0) {
      throw new ValueFormatException("a member has no score");
    }
    if (members == 0) {
      return 0;
    }
    boolean small = members <= type.settings().zsetMaxListpackEntries();
    if (small && (members <= PAIRWISE_CHECK_MAX || !from.isUntrusted())) {
      if (from.isUntrusted() && !type.pack().hasValidPairs(lp)) {
        throw duplicateMember();
      }
      return type.put(database, keyAddress, keyLength, hash, lp, expireAt);
    }
    ScoredTable table = new ScoredTable(memory, walks);
    if (!type.fill(table, lp) && from.isUntrusted()) {
      table.discard();
      throw duplicateMember();
    }
    if (small) {
      table.discard();
      return type.put(database, keyAddress, keyLength, hash, lp, expireAt);
    }
    return type.put(database, keyAddress, keyLength, hash, table, expireAt);
  }

  private static int lengthOf(long bytes) throws ValueFormatException {
    if (bytes > Integer.MAX_VALUE) {
      throw new ValueFormatException("a member of " + bytes + " bytes");
    }
    return (int) bytes;
  }

  private static ValueFormatException duplicateMember() {
    return new ValueFormatException("duplicate member");
  }
}

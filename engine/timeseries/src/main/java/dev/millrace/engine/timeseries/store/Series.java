package dev.millrace.engine.timeseries.store;

import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.Tree;

/**
 * The head of a series, to which its entry points.
 *
 * <pre>
 *   0 newest chunk   8 sample count   16 retention   24 first {@link Rule}   32 chunk size (4)
 *  36 number in {@link ChunkWalks} (4)   40 duplicate policy (1)   41 encoding (1)   48 IGNORE time
 *  56 IGNORE value   64 {@link Name} of the source   72 {@link Labels}   80 {@link Name} of the key
 *  88 {@link LabelIndex}   96 bytes of chunks   104 tree of chunks, by first time
 * </pre>
 *
 * <p>Chunks do not overlap. There is always one, and only the chunk of an empty series is empty.
 * The key and the index are set while the series is indexed.
 */
public final class Series {
  static final int NEWEST = 0;
  static final int COUNT = 8;
  private static final int RETENTION = 16;
  static final int RULES = 24;
  private static final int CHUNK_SIZE = 32;
  static final int WALK = 36;
  private static final int POLICY = 40;
  static final int ENCODING = 41;
  private static final int IGNORE_TIME = 48;
  private static final int IGNORE_VALUE = 56;
  static final int SOURCE = 64;
  static final int LABELS = 72;
  static final int KEY = 80;
  static final int INDEX = 88;
  static final int CHUNK_BYTES = 96;
  static final int CHUNKS = 104;
  static final int BYTES = CHUNKS + Tree.STATE_BYTES;

  public static final int CHUNK_SIZE_MIN = 48;
  public static final int CHUNK_SIZE_MAX = 1 << 20;

  private Series() {}

  public static long of(long entry) {
    return Memory.getLong(Entry.inlineAddress(entry));
  }

  static long newest(long series) {
    return Memory.getLong(series + NEWEST);
  }

  /** The number of stored samples, including those beyond the retention period. */
  public static long count(long series) {
    return Memory.getLong(series + COUNT);
  }

  static void addCount(long series, long samples) {
    Memory.putLong(series + COUNT, count(series) + samples);
  }

  static void addBytes(long series, long bytes) {
    Memory.putLong(series + CHUNK_BYTES, Memory.getLong(series + CHUNK_BYTES) + bytes);
  }

  /** The time of the newest sample, or 0. */
  public static long lastTime(long series) {
    return Chunk.lastTime(newest(series));
  }

  /** The value of the newest sample, or 0. */
  public static double lastValue(long series) {
    return Double.longBitsToDouble(Memory.getLong(newest(series) + Chunk.LAST_VALUE));
  }

  /** The oldest time within the retention period, which counts back from the newest sample. */
  public static long retainedFrom(long series) {
    return retention(series) == 0 ? 0 : Math.max(0, lastTime(series) - retention(series));
  }

  public static long retention(long series) {
    return Memory.getLong(series + RETENTION);
  }

  public static void retention(long series, long millis) {
    Memory.putLong(series + RETENTION, millis);
  }

  public static int chunkSize(long series) {
    return Memory.getInt(series + CHUNK_SIZE);
  }

  public static void chunkSize(long series, int bytes) {
    Memory.putInt(series + CHUNK_SIZE, bytes);
  }

  public static DuplicatePolicy policy(long series) {
    return DuplicatePolicy.ALL.get(Memory.getByte(series + POLICY));
  }

  public static void policy(long series, DuplicatePolicy policy) {
    Memory.putByte(series + POLICY, (byte) DuplicatePolicy.ALL.indexOf(policy));
  }

  public static Encoding encoding(long series) {
    return Memory.getByte(series + ENCODING) == Encoding.COMPRESSED.code
        ? Encoding.COMPRESSED
        : Encoding.UNCOMPRESSED;
  }

  public static long ignoreTime(long series) {
    return Memory.getLong(series + IGNORE_TIME);
  }

  public static double ignoreValue(long series) {
    return Double.longBitsToDouble(Memory.getLong(series + IGNORE_VALUE));
  }

  /** Sets the differences in time and value up to which a new sample is dropped. */
  public static void ignore(long series, long millis, double value) {
    Memory.putLong(series + IGNORE_TIME, millis);
    Memory.putLong(series + IGNORE_VALUE, Double.doubleToRawLongBits(value));
  }

  public static long firstRule(long series) {
    return Memory.getLong(series + RULES);
  }

  static long source(long series) {
    return Memory.getLong(series + SOURCE);
  }

  public static long labels(long series) {
    return Memory.getLong(series + LABELS);
  }

  /** The {@link Name} of an indexed series' key. */
  public static long key(long series) {
    return Memory.getLong(series + KEY);
  }
}

package dev.millrace.engine.timeseries.store;

import dev.millrace.engine.memory.Memory;

/**
 * A compaction rule, in a linked list that belongs to its source.
 *
 * <pre>
 *  0 next rule   8 {@link Name} of the destination   16 bucket duration   24 alignment
 * 32 start of the open bucket   40 aggregator   48 the open bucket's {@link Accumulator}
 * </pre>
 */
public final class Rule {
  /** The open bucket of a rule that has seen no sample. */
  public static final long NO_BUCKET = -1;

  static final int NEXT = 0;
  static final int DESTINATION = 8;
  private static final int DURATION = 16;
  private static final int ALIGNMENT = 24;
  private static final int OPEN_BUCKET = 32;
  private static final int AGGREGATOR = 40;
  private static final int STATE = 48;
  static final int BYTES = STATE + Accumulator.BYTES;

  private Rule() {}

  static void define(long rule, Aggregator aggregator, long duration, long alignment) {
    Memory.putLong(rule + DURATION, duration);
    Memory.putLong(rule + ALIGNMENT, alignment);
    Memory.putInt(rule + AGGREGATOR, aggregator.code);
    openBucket(rule, NO_BUCKET);
  }

  /** The next rule, or 0. */
  public static long next(long rule) {
    return Memory.getLong(rule + NEXT);
  }

  public static long destination(long rule) {
    return Memory.getLong(rule + DESTINATION);
  }

  public static long duration(long rule) {
    return Memory.getLong(rule + DURATION);
  }

  public static long alignment(long rule) {
    return Memory.getLong(rule + ALIGNMENT);
  }

  public static Aggregator aggregator(long rule) {
    return Aggregator.ALL.get(Memory.getInt(rule + AGGREGATOR) - 1);
  }

  public static long openBucket(long rule) {
    return Memory.getLong(rule + OPEN_BUCKET);
  }

  public static void openBucket(long rule, long start) {
    Memory.putLong(rule + OPEN_BUCKET, start);
  }

  static long state(long rule) {
    return rule + STATE;
  }
}

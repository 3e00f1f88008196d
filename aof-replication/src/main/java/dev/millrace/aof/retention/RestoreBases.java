package dev.millrace.aof.retention;

import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.core.Segment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Chooses the old bases that are kept for point-in-time recovery. A restore needs a base before its
 * target, and a write peak causes many rewrites within a short time. Pure functions.
 *
 * <p>The oldest base is not enough, because retention deletes it with its first segment. So a few
 * are kept, evenly spread over the segments. They never take the place of a segment.
 */
final class RestoreBases {
  private static final int COUNT_MAX = 8;

  // Once the segments fill the retention size, these bases may exceed it by a fraction. That is
  // small for an explicit size, because the operator has planned the volume by it.
  private static final int AUTO_SIZE_DIVISOR = 2;
  private static final int EXPLICIT_SIZE_DIVISOR = 10;

  private RestoreBases() {}

  /**
   * Returns how much space the bases may take together.
   *
   * @param needed the bases that replication needs, newest first
   */
  static long budgetBytes(
      Segment[] segments, List<BaseInfo> needed, long written, LogOptions options) {
    long size = Retention.sizeLimit(needed, options);
    return Math.max(
        size - Retention.countedBytes(segments, needed, written, options),
        size / (options.isRetentionAuto() ? AUTO_SIZE_DIVISOR : EXPLICIT_SIZE_DIVISOR));
  }

  /**
   * Returns how far apart bases may be written. Only the automatic size stretches to the previous
   * base ({@link #needsOldest}). Under other limits, they must be as close as those that are kept.
   */
  static long intervalBytesMax(List<BaseInfo> bases, LogOptions options, long bytesPerSecond) {
    double explicitBytes =
        Math.min(
            options.isRetentionAuto() ? Double.MAX_VALUE : (double) options.retentionBytes(),
            options.retentionMillis() / 1000.0 * bytesPerSecond);
    return Math.min(Retention.autoSize(bases, options), (long) (explicitBytes / COUNT_MAX));
  }

  /**
   * Whether the oldest base and its segments outlast the automatic retention size, up to twice that
   * size. After a rewrite that has waited, the next base is too new to take its place.
   *
   * @param bases newest first
   * @param startsEmpty whether the segments begin at an empty dataset, which serves as that base
   */
  static boolean needsOldest(
      Segment[] segments,
      List<BaseInfo> bases,
      boolean startsEmpty,
      long written,
      LogOptions options) {
    long first = segments[0].start();
    BaseInfo next =
        bases.reversed().stream().filter(base -> base.offset() > first).findFirst().orElse(null);
    if (!options.isRetentionAuto()
        || next == null
        || !(startsEmpty || bases.getLast().offset() == first)) {
      return false;
    }
    long size = Retention.autoSize(bases, options);
    long count = Math.clamp(size / AUTO_SIZE_DIVISOR / Math.max(1, next.bytes()), 2, COUNT_MAX);
    return Retention.storedBytes(segments, next.offset(), written) < size - size / count
        && Retention.isWithinPeakSize(segments, bases, written, options);
  }

  /**
   * Returns the bases to delete.
   *
   * @param spare the bases that replication does not need, oldest first
   */
  static List<BaseInfo> surplus(
      List<BaseInfo> spare, Segment[] segments, long written, long budgetBytes) {
    List<BaseInfo> surplus = new ArrayList<>();
    long first = segments[0].start();
    long heldBytes = Retention.storedBytes(segments, first, written);
    long leftBytes = budgetBytes;
    BaseInfo kept = null;
    for (BaseInfo base : spare) {
      long count = Math.clamp(budgetBytes / Math.max(1, base.bytes()), 1, COUNT_MAX);
      boolean isApart =
          kept == null
              || hasGap(segments, kept.offset(), base.offset())
              || Retention.storedBytes(segments, kept.offset(), base.offset()) > heldBytes / count;
      if (isApart && base.offset() >= first && base.bytes() <= leftBytes) {
        kept = base;
        leftBytes -= base.bytes();
      } else {
        surplus.add(base);
      }
    }
    return surplus;
  }

  /** A restore cannot cross a gap, so the base after one has no substitute. */
  private static boolean hasGap(Segment[] segments, long from, long to) {
    return Arrays.stream(segments)
        .anyMatch(each -> each.isGap() && from <= each.start() && each.start() < to);
  }
}

package dev.millrace.aof;

import dev.millrace.aof.resync.ResyncPolicy;
import dev.millrace.aof.retention.Claim;
import dev.millrace.aof.retention.Headroom;
import dev.millrace.aof.retention.RetentionLimit;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The retention policy: decides which segment to delete, and computes the headroom of an offset.
 * Limits apply to bytes on disk, so a compressed segment counts with its file size. Pure functions.
 */
final class Retention {
  // By default the AOF is kept while a partial resync is cheaper than a full sync, which writes a
  // base, sends it and loads it. The minimum carries a small dataset through a write peak.
  private static final int AUTO_BASES = 2;
  private static final long AUTO_BYTES_MIN = 1L << 30;

  // An in-memory AOF retains only enough for a briefly lagging replica.
  private static final long MEMORY_BYTES_MAX = 64L << 20;
  private static final long MEMORY_MILLIS = 2000;

  // Matches Redis's default output buffer limit for replicas.
  private static final long UNSENT_MEMORY_BYTES_MAX = 256L << 20;

  /**
   * The reason for deleting a segment.
   *
   * @param text recorded in the ledger
   */
  record Reason(RetentionLimit limit, String text) {}

  private Retention() {}

  /**
   * Whether an in-memory AOF should drop the data before {@code end} despite a pin (L7). The reader
   * is then too slow and must start over.
   */
  static boolean isTooMuch(long end, long written) {
    return written - end > UNSENT_MEMORY_BYTES_MAX;
  }

  /** Returns the reason to delete the oldest segment of an in-memory AOF, or null to keep it. */
  static @Nullable Reason reasonToForget(Segment[] segments, long written, long nowMillis) {
    Segment oldest = segments[0];
    if (segments.length == 1 || !oldest.isSealed()) {
      return null;
    }
    boolean much = written - oldest.start() > MEMORY_BYTES_MAX;
    return much || nowMillis - oldest.sealedMillis() >= MEMORY_MILLIS
        ? new Reason(RetentionLimit.MEMORY, "it takes memory")
        : null;
  }

  /** Bytes retained only for replicas and rollbacks, not for a restart. */
  static long bytesForReplicas(Segment[] segments, List<BaseInfo> bases) {
    return bases.isEmpty()
        ? 0
        : storedBytes(segments, segments[0].start(), bases.getFirst().offset())
            + formerBytes(bases);
  }

  /** The disk usage of the range {@code [from, to)}; partial segments are prorated. */
  private static long storedBytes(Segment[] segments, long from, long to) {
    long bytes = Math.max(0, to - from);
    for (Segment segment : segments) {
      long overlap = Math.min(to, segment.end(to)) - Math.max(from, segment.start());
      if (segment.savedBytes() > 0 && overlap > 0) {
        bytes -= segment.savedBytes() * overlap / segment.content().bytes();
      }
    }
    return bytes;
  }

  /** Bytes stored since the claim's replica disconnected. */
  private static long missedBytes(Claim claim, Segment[] segments, long end) {
    return claim.isConnected() ? 0 : storedBytes(segments, claim.disconnectedOffset(), end);
  }

  /** The retention size in bytes: configured, or derived from the size of the newest base. */
  static long sizeLimit(List<BaseInfo> bases, LogOptions options) {
    return options.isRetentionAuto()
        ? Math.max(AUTO_BYTES_MIN, AUTO_BASES * newestBytes(bases))
        : options.retentionBytes();
  }

  /**
   * How many bytes of the AOF the volume can keep for replicas: half of what would be free without
   * any segment, while the next base is being written.
   *
   * @param roomBytes see {@link SegmentedLog#roomBytes}
   */
  static long volumeLimit(List<BaseInfo> bases, long written, long roomBytes) {
    long afterBase = bases.isEmpty() ? 0 : Math.max(0, written - bases.getFirst().offset());
    return Math.max(0, roomBytes / 2 + (afterBase - newestBytes(bases)) / 2);
  }

  private static long newestBytes(List<BaseInfo> bases) {
    return bases.isEmpty() ? 0 : bases.getFirst().bytes();
  }

  /** Total size of all bases except the newest. */
  private static long formerBytes(List<BaseInfo> bases) {
    return bases.stream().skip(1).mapToLong(BaseInfo::bytes).sum();
  }

  /**
   * Returns the reason to delete the oldest segment, ignoring pins, or null to keep it. It is kept
   * if it is open, the newest base needs it, or no limit is exceeded. The volume limit always
   * applies: files not needed for a restart may not use more space than remains free. Former bases
   * count towards it, and are deleted before the first segment they need. They also count towards
   * an explicit retention size, but not the automatic one, of which they would use half.
   *
   * <p>A segment that a reader still needs is exempt from the size and time limits, but not from
   * the volume limit. Segments before a missing or corrupt one are useless to readers.
   *
   * @param followedFrom the lowest offset that a reader needs; {@link Long#MAX_VALUE} without
   *     readers
   * @param freeBytes free space on the volume
   */
  static @Nullable Reason reasonToRetire(
      Segment[] segments,
      List<BaseInfo> bases,
      long written,
      long followedFrom,
      long freeBytes,
      LogOptions options,
      long nowMillis) {
    Segment oldest = segments[0];
    if (segments.length == 1 || !oldest.isSealed() || bases.isEmpty()) {
      return null;
    }
    if (oldest.end(written) > bases.getFirst().offset()) {
      return null;
    }
    for (Segment segment : segments) {
      if (segment.isBad() && segment.isSealed() && segment.start() < bases.getFirst().offset()) {
        return new Reason(
            RetentionLimit.BAD_SEGMENT, segment.fileName() + " is missing or corrupt");
      }
    }
    boolean isFollowed = oldest.end(written) > followedFrom;
    long heldBytes =
        storedBytes(segments, oldest.start(), written)
            + (options.isRetentionAuto() ? 0 : formerBytes(bases));
    if (!isFollowed && heldBytes > sizeLimit(bases, options)) {
      return new Reason(RetentionLimit.SIZE, "the log holds " + heldBytes + " bytes");
    }
    if (bytesForReplicas(segments, bases) > freeBytes) {
      return new Reason(RetentionLimit.VOLUME, "the volume has " + freeBytes + " bytes left");
    }
    long age = nowMillis - oldest.sealedMillis();
    if (!isFollowed
        && options.retentionMillis() != Long.MAX_VALUE
        && age >= options.retentionMillis()) {
      return new Reason(RetentionLimit.TIME, "sealed " + age + " ms ago");
    }
    return null;
  }

  /**
   * Whether to delete the oldest base instead of the oldest segment, which ends at {@code end}.
   * True if that base needs the segment. With automatic retention, also true if the volume cannot
   * hold both a former base and the segments for which a partial resync is cheaper than a full
   * sync.
   */
  static boolean isBaseFirst(
      Reason reason, long end, List<BaseInfo> bases, long written, LogOptions options) {
    return end > bases.getLast().offset()
        || (reason.limit() == RetentionLimit.VOLUME
            && options.isRetentionAuto()
            && bases.size() > 1
            && written - end < AUTO_BASES * newestBytes(bases));
  }

  /** Whether a claim has not expired. */
  static boolean isInForce(Claim claim, Segment[] segments, long written, long sizeLimit) {
    return missedBytes(claim, segments, written) <= sizeLimit;
  }

  /** The lowest offset of all unexpired claims, or {@link Long#MAX_VALUE} if there are none. */
  static long claimedFrom(List<Claim> claims, Segment[] segments, long written, long sizeLimit) {
    long least = Long.MAX_VALUE;
    for (Claim claim : claims) {
      if (isInForce(claim, segments, written, sizeLimit)) {
        least = Math.min(least, claim.offset());
      }
    }
    return least;
  }

  /** The headroom before a claim expires or the volume limit overrides it. */
  static Headroom headroom(
      Claim claim,
      Segment segment,
      Segment[] segments,
      List<BaseInfo> bases,
      long end,
      long roomBytes,
      LogOptions options) {
    Headroom volume =
        Headroom.within(
            volumeLimit(bases, end, roomBytes),
            storedBytes(segments, segment.start(), end),
            RetentionLimit.VOLUME.setting());
    return claim.isConnected()
        ? volume
        : volume.limitedBy(
            Headroom.within(
                sizeLimit(bases, options),
                missedBytes(claim, segments, end),
                RetentionLimit.SIZE.setting()));
  }

  /** The headroom of a reader of an in-memory AOF before {@link #isTooMuch} applies. */
  static Headroom headroomInMemory(long offset, long end) {
    return Headroom.within(UNSENT_MEMORY_BYTES_MAX, end - offset, ResyncPolicy.LOG_SETTING);
  }

  /**
   * The headroom of a segment before {@link #reasonToRetire} deletes it.
   *
   * @param end the stream's end offset, which may exceed the written offset
   * @param roomBytes see {@link SegmentedLog#roomBytes}
   */
  static Headroom headroom(
      Segment segment,
      Segment[] segments,
      List<BaseInfo> bases,
      long end,
      long roomBytes,
      LogOptions options,
      long nowMillis) {
    long usedBytes = storedBytes(segments, segment.start(), end);
    if (!options.isRetentionAuto() && options.basesKept() > 1) {
      // A later base outlives the segment, and counts towards the limit once it is superseded.
      long segmentEnd = segment.end(end);
      usedBytes +=
          bases.stream()
              .filter(base -> segment.isSealed() && base.offset() >= segmentEnd)
              .mapToLong(BaseInfo::bytes)
              .max()
              .orElse(0);
    }
    long sizeLimit = sizeLimit(bases, options);
    long volumeLimit = volumeLimit(bases, end, roomBytes);
    long windowBytes = Math.min(sizeLimit, volumeLimit);
    RetentionLimit limit = volumeLimit < sizeLimit ? RetentionLimit.VOLUME : RetentionLimit.SIZE;
    long windowMillis = options.retentionMillis();
    boolean ages = windowMillis != Long.MAX_VALUE && segment.isSealed();
    long ageMillis = ages ? Math.clamp(nowMillis - segment.sealedMillis(), 0, windowMillis) : 0;
    return new Headroom(
        Math.max(0, windowBytes - usedBytes),
        windowBytes,
        limit.setting(),
        windowMillis - ageMillis,
        windowMillis);
  }
}

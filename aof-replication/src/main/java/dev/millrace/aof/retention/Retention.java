package dev.millrace.aof.retention;

import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.core.SegmentIndex;
import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.aof.resync.ResyncPolicy;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The retention policy: decides which segment to delete, and computes how close an offset is to
 * deletion ({@link Headroom}). Limits apply to bytes on disk, so a compressed segment counts with
 * its file size. Pure functions.
 */
final class Retention {
  // By default, the AOF's size limit is twice the size of the base snapshot. If a replica has
  // missed more than that, a full sync is cheaper than a partial resync. The limit is at least 1
  // GB, so that it covers a burst of writes even if the dataset is small.
  private static final int AUTO_BASES = 2;

  // The retention limits of an in-memory AOF. They are just enough for a replica that falls behind
  // briefly.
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
   * Whether an in-memory AOF has grown too far past offset {@code end} (law L7). If so, the data
   * before that offset is dropped, even if a slow reader still needs it. That reader must then
   * start over.
   */
  static boolean exceedsMemoryLimit(long end, long written) {
    return written - end > UNSENT_MEMORY_BYTES_MAX;
  }

  /** Returns the reason to delete the oldest segment of an in-memory AOF, or null to keep it. */
  static @Nullable Reason reasonToRetireInMemory(Segment[] segments, long written, long nowMillis) {
    Segment oldest = segments[0];
    if (segments.length == 1 || !oldest.isSealed()) {
      return null;
    }
    boolean overLimit = written - oldest.start() > MEMORY_BYTES_MAX;
    return overLimit || oldest.ageMillis(nowMillis) >= MEMORY_MILLIS
        ? new Reason(RetentionLimit.MEMORY, "it takes memory")
        : null;
  }

  /** Bytes retained only for replicas and rollbacks, not for a restart. */
  static long bytesForReplicas(Segment[] segments, List<BaseInfo> bases) {
    return bases.isEmpty()
        ? 0
        : storedBytes(segments, segments[0].start(), bases.getFirst().offset())
            + oldBaseBytes(bases);
  }

  /** The disk usage of the range {@code [from, to)}; partial segments are prorated. */
  static long storedBytes(Segment[] segments, long from, long to) {
    long bytes = Math.max(0, to - from);
    for (Segment segment : segments) {
      long overlap = Math.min(to, segment.end(to)) - Math.max(from, segment.start());
      if (segment.savedBytes() > 0 && overlap > 0) {
        bytes -= segment.savedBytes() * overlap / segment.content().bytes();
      }
    }
    return bytes;
  }

  /** Returns how many bytes the AOF has grown on disk since the replica disconnected. */
  private static long missedBytes(Claim claim, Segment[] segments, long end) {
    return claim.isConnected() ? 0 : storedBytes(segments, claim.disconnectedOffset(), end);
  }

  /** The retention size in bytes: configured, or derived from the size of the newest base. */
  static long sizeLimit(List<BaseInfo> bases, LogOptions options) {
    return options.isRetentionAuto() ? autoSize(bases, options) : options.retentionBytes();
  }

  /** The part of the retention size that is left once the newest base is the previous one. */
  static long segmentsLimit(List<BaseInfo> bases, LogOptions options) {
    boolean countsBase = !options.isRetentionAuto() && options.basesKept() > 1;
    return Math.max(0, sizeLimit(bases, options) - (countsBase ? newestBytes(bases) : 0));
  }

  static long autoSize(List<BaseInfo> bases, LogOptions options) {
    return Math.max(options.environment().autoRetentionBytesMin(), AUTO_BASES * newestBytes(bases));
  }

  /**
   * Whether the segments are within what the automatic size allows after a write peak. A server
   * keeps so much for an old base ({@link RestoreBases#needsOldest}), and so serves absent replicas
   * with it. One that has fetched the segments lacks that base, and keeps them for those replicas.
   */
  static boolean isWithinPeakSize(
      Segment[] segments, List<BaseInfo> bases, long written, LogOptions options) {
    return options.isRetentionAuto()
        && storedBytes(segments, segments[0].start(), written) <= 2 * autoSize(bases, options);
  }

  /**
   * Returns how many bytes of segments the disk has room to retain: (space - base size) / 2. Here,
   * space is the disk space that would be free without any segments. The base size is subtracted to
   * leave room for the next base snapshot.
   *
   * @param roomBytes see {@link LogRetention#roomBytes}
   */
  static long volumeLimit(List<BaseInfo> bases, long written, long roomBytes) {
    long afterBase = bases.isEmpty() ? 0 : Math.max(0, written - bases.getFirst().offset());
    return Math.max(0, roomBytes / 2 + (afterBase - newestBytes(bases)) / 2);
  }

  private static long newestBytes(List<BaseInfo> bases) {
    return bases.isEmpty() ? 0 : bases.getFirst().bytes();
  }

  /** The bytes that count towards the retention size. */
  static long countedBytes(
      Segment[] segments, List<BaseInfo> bases, long written, LogOptions options) {
    return storedBytes(segments, segments[0].start(), written)
        + (options.isRetentionAuto() ? 0 : oldBaseBytes(bases));
  }

  /** Total size of all bases except the newest. */
  private static long oldBaseBytes(List<BaseInfo> bases) {
    return bases.stream().skip(1).mapToLong(BaseInfo::bytes).sum();
  }

  /**
   * Returns the reason to delete the oldest segment, or null to keep it. The segment is always kept
   * if it is open or if a restart needs it. The caller checks for pins. The reasons are:
   *
   * <ul>
   *   <li>This segment or a later one is missing or corrupt, so readers cannot use this segment.
   *   <li>The size or age limit is exceeded, and no reader needs the segment.
   *   <li>Disk space is short: the old files, which a restart does not need, are larger in total
   *       than the free space. This reason applies even if a reader needs the segment.
   * </ul>
   *
   * <p>Old base snapshots count as old files, and also count towards an explicitly configured size
   * limit. The default size limit ignores them, because a single base would use half of that limit.
   * An old base is useless without the segments that follow it, so the base is deleted first.
   *
   * @param neededFrom the lowest offset that a reader needs; {@link Long#MAX_VALUE} without readers
   * @param freeBytes free space on the volume
   */
  static @Nullable Reason reasonToRetire(
      Segment[] segments,
      List<BaseInfo> bases,
      long written,
      long neededFrom,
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
    boolean isNeeded = oldest.end(written) > neededFrom;
    long heldBytes = countedBytes(segments, bases, written, options);
    if (!isNeeded && heldBytes > sizeLimit(bases, options)) {
      return new Reason(RetentionLimit.SIZE, "the log holds " + heldBytes + " bytes");
    }
    if (bytesForReplicas(segments, bases) > freeBytes) {
      return new Reason(RetentionLimit.VOLUME, "the volume has " + freeBytes + " bytes left");
    }
    long age = oldest.ageMillis(nowMillis);
    if (!isNeeded
        && options.retentionMillis() != Long.MAX_VALUE
        && age >= options.retentionMillis()) {
      return new Reason(RetentionLimit.TIME, "sealed " + age + " ms ago");
    }
    return null;
  }

  /**
   * Whether to delete the oldest base snapshot instead of the oldest segment. There are two cases:
   *
   * <ul>
   *   <li>The base is older than the segment, and would be useless without it.
   *   <li>Disk space is short, but the segment is worth keeping: a partial resync from it is still
   *       cheaper than a full sync. This case applies only if no explicit size limit is configured.
   * </ul>
   *
   * @param end the end offset of the oldest segment
   */
  static boolean isBaseFirst(
      Reason reason, long end, List<BaseInfo> bases, long written, LogOptions options) {
    return end > bases.getLast().offset()
        || (reason.limit() == RetentionLimit.VOLUME
            && options.isRetentionAuto()
            && bases.size() > 1
            && written - end < AUTO_BASES * newestBytes(bases));
  }

  /**
   * Whether segments are still kept for a replica. Its {@link Claim} expires when the AOF has grown
   * by more than {@code sizeLimit} bytes since the replica disconnected.
   */
  static boolean isActive(Claim claim, Segment[] segments, long written, long sizeLimit) {
    return missedBytes(claim, segments, written) <= sizeLimit;
  }

  /**
   * Returns the lowest offset that an unexpired {@link Claim} protects, or {@link Long#MAX_VALUE}
   * if there is none.
   */
  static long claimedFrom(List<Claim> claims, Segment[] segments, long written, long sizeLimit) {
    long least = Long.MAX_VALUE;
    for (Claim claim : claims) {
      if (isActive(claim, segments, written, sizeLimit)) {
        least = Math.min(least, claim.offset());
      }
    }
    return least;
  }

  /**
   * Returns how far the stream can grow before segments that a replica needs may be deleted. They
   * may be deleted once disk space runs short or the replica's {@link Claim} expires.
   */
  static Headroom headroom(
      Claim claim,
      Segment segment,
      SegmentIndex segments,
      List<BaseInfo> bases,
      long end,
      long roomBytes,
      LogOptions options) {
    Headroom volume =
        Headroom.within(
            volumeLimit(bases, end, roomBytes),
            segments.storedBytes(segment.start(), end),
            RetentionLimit.VOLUME.setting());
    return claim.isConnected()
        ? volume
        : volume.limitedBy(
            Headroom.within(
                sizeLimit(bases, options),
                segments.storedBytes(claim.disconnectedOffset(), end),
                RetentionLimit.SIZE.setting()));
  }

  /**
   * Returns how much further a reader of an in-memory AOF may lag before its data is dropped
   * ({@link #exceedsMemoryLimit}).
   */
  static Headroom headroomInMemory(long offset, long end) {
    return Headroom.within(UNSENT_MEMORY_BYTES_MAX, end - offset, ResyncPolicy.LOG_SETTING);
  }

  /**
   * Returns the bytes and time left before {@link #reasonToRetire} selects the segment for
   * deletion.
   *
   * @param end the stream's end offset, which may exceed the written offset
   * @param roomBytes see {@link LogRetention#roomBytes}
   */
  static Headroom headroom(
      Segment segment,
      SegmentIndex segments,
      List<BaseInfo> bases,
      long end,
      long roomBytes,
      LogOptions options,
      long nowMillis) {
    long usedBytes = segments.storedBytes(segment.start(), end);
    if (!options.isRetentionAuto() && options.basesKept() > 1) {
      // With an explicit size limit, old base snapshots and segments share that limit. The bases
      // after this segment will still be on disk when the segment is deleted. So count the largest
      // of those bases as used space.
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
    long ageMillis = ages ? Math.clamp(segment.ageMillis(nowMillis), 0, windowMillis) : 0;
    return new Headroom(
        Math.max(0, windowBytes - usedBytes),
        windowBytes,
        limit.setting(),
        windowMillis - ageMillis,
        windowMillis);
  }
}

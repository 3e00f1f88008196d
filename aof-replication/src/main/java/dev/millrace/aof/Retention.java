package dev.millrace.aof;

import dev.millrace.aof.resync.ResyncPolicy;
import dev.millrace.aof.retention.Claim;
import dev.millrace.aof.retention.Headroom;
import dev.millrace.aof.retention.RetentionLimit;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Which segment may go, and how far an offset is from that. The limits count stored bytes, so a
 * compressed segment counts with the size of its file. Pure.
 */
final class Retention {
  // By default the AOF is kept while a partial resync is cheaper than a full sync, which writes a
  // base, sends it and loads it. The minimum carries a small dataset through a write peak.
  private static final int AUTO_BASES = 2;
  private static final long AUTO_BYTES_MIN = 1L << 30;

  // In memory: what a replica that lags for a moment is not sent yet.
  private static final long MEMORY_BYTES_MAX = 64L << 20;
  private static final long MEMORY_MILLIS = 2000;

  // As much as Redis keeps for a replica by default before it closes the link.
  private static final long UNSENT_MEMORY_BYTES_MAX = 256L << 20;

  /**
   * Why a segment goes.
   *
   * @param text for the ledger
   */
  record Reason(RetentionLimit limit, String text) {}

  private Retention() {}

  /**
   * Whether a log in memory lets go of what ends at an offset although somebody holds it (L7): that
   * one is too slow, and must begin anew.
   */
  static boolean isTooMuch(long end, long written) {
    return written - end > UNSENT_MEMORY_BYTES_MAX;
  }

  /** Why the oldest segment of a log in memory, which no restart needs, should go; or null. */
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

  /** Bytes that no restart needs: for replicas, and for a server that goes back itself. */
  static long bytesForReplicas(Segment[] segments, List<BaseInfo> bases) {
    return bases.isEmpty()
        ? 0
        : storedBytes(segments, segments[0].start(), bases.getFirst().offset())
            + formerBytes(bases);
  }

  /** What the stream of {@code [from, to)} takes on disk; a part of a segment in proportion. */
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

  /** What has been stored since the replica of a claim disconnected. */
  private static long missedBytes(Claim claim, Segment[] segments, long end) {
    return claim.isConnected() ? 0 : storedBytes(segments, claim.disconnectedOffset(), end);
  }

  /** The retention size in bytes: as it is set, or by the newest base. */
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

  /** What those bases take that a newer one has replaced. */
  private static long formerBytes(List<BaseInfo> bases) {
    return bases.stream().skip(1).mapToLong(BaseInfo::bytes).sum();
  }

  /**
   * Why the oldest segment should be deleted, pins aside; null when it stays. It stays while it is
   * open, while the newest base needs it, and while no limit is exceeded. One limit is the volume:
   * what no restart needs takes no more of it than is left free, however large it is. A base that a
   * newer one has replaced counts as such, and goes before the first segment it needs. It also
   * counts towards an explicit retention size, but not towards the automatic one, of which it would
   * take half.
   *
   * <p>A segment that a reader still needs is kept beyond the size and the time, but not beyond the
   * limit of the volume. A segment before a missing or corrupt one can serve no reader.
   *
   * @param followedFrom the least offset that a reader needs; {@link Long#MAX_VALUE} without
   *     readers
   * @param freeBytes room left on the volume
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
   * Whether the oldest base goes in place of the oldest segment, which ends at {@code end} and has
   * a reason to go: when the base needs that segment, and by default also when the volume is too
   * small for both a former base and the AOF that is cheaper than a full sync.
   */
  static boolean isBaseFirst(
      Reason reason, long end, List<BaseInfo> bases, long written, LogOptions options) {
    return end > bases.getLast().offset()
        || (reason.limit() == RetentionLimit.VOLUME
            && options.isRetentionAuto()
            && bases.size() > 1
            && written - end < AUTO_BASES * newestBytes(bases));
  }

  /** Whether a claim has not lapsed. */
  static boolean isInForce(Claim claim, Segment[] segments, long written, long sizeLimit) {
    return missedBytes(claim, segments, written) <= sizeLimit;
  }

  /** The least offset of the claims that have not lapsed; {@link Long#MAX_VALUE} without any. */
  static long claimedFrom(List<Claim> claims, Segment[] segments, long written, long sizeLimit) {
    long least = Long.MAX_VALUE;
    for (Claim claim : claims) {
      if (isInForce(claim, segments, written, sizeLimit)) {
        least = Math.min(least, claim.offset());
      }
    }
    return least;
  }

  /** How far a claim on a segment is from lapsing, or from giving way to the volume. */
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

  /** How far a reader of an AOF in memory is from {@link #isTooMuch}. */
  static Headroom headroomInMemory(long offset, long end) {
    return Headroom.within(UNSENT_MEMORY_BYTES_MAX, end - offset, ResyncPolicy.LOG_SETTING);
  }

  /**
   * How far a segment is from having a {@link #reasonToRetire}.
   *
   * @param end where the replication stream ends, which may be beyond what is written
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
      // A base after the segment outlives it, and the next base makes it a former one.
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

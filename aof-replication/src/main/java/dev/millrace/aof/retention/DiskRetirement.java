package dev.millrace.aof.retention;

import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.Edit;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.ledger.RetentionLimit;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The retention of an AOF on disk, which keeps history for absent replicas and for restores. */
final class DiskRetirement extends Retirement {
  private static final Logger LOG = LoggerFactory.getLogger(DiskRetirement.class);

  DiskRetirement(Catalog log) {
    super(log);
  }

  @Override
  void retireUnneededBases(Edit edit) throws IOException {
    retireSurplusBases(edit);
    baseClaims.writeMarkers();
  }

  /** A base goes before the segment that follows it, because it is useless without that. */
  @Override
  boolean retireNext(Edit edit, long freeBytes) {
    long written = log.writtenOffset();
    Segment[] all = log.storedSegments();
    long end = all[0].end(written);
    long neededFrom = neededFrom(written);
    List<BaseInfo> spare = spareBases(written);
    Retention.Reason reason = reason(all, spare, written, neededFrom, freeBytes);
    if (reason == null) {
      return false;
    }
    if (reason.limit() == RetentionLimit.VOLUME && !spare.isEmpty()) {
      // The oldest goes last, because the restorable period begins there.
      edit.retireBase(spare.getLast(), reason.limit());
    } else if (Retention.isBaseFirst(reason, end, log.storedBases(), written, log.options())
        || (end > neededFrom && log.storedBases().size() > 1)) {
      // A segment that a reader still needs is worth more than an old base.
      edit.retireBase(leastNeededBase(written), reason.limit());
    } else if (!retireOldestSegment(edit, reason, reason.limit().overridesReaders())) {
      return false;
    } else if (all[0].start() <= neededFrom && neededFrom < end) {
      LOG.warn(
          "A replica or a reader of the change stream loses its position at offset {}: {}",
          neededFrom,
          reason.text());
    }
    return true;
  }

  /** The oldest superseded base, preferring those that no replica has reserved. */
  private BaseInfo leastNeededBase(long written) {
    Set<Long> claimed = claimedBases(written);
    return log.storedBases().stream()
        .skip(1)
        .filter(base -> !claimed.contains(base.offset()))
        .min(Comparator.comparingLong(BaseInfo::offset))
        .orElse(log.storedBases().getLast());
  }

  private long neededFrom(long written) {
    long sizeLimit = Retention.sizeLimit(log.storedBases(), log.options());
    long claimed = Retention.claimedFrom(claims, log.storedSegments(), written, sizeLimit);
    for (long base : claimedBases(written)) {
      claimed = Math.min(claimed, base);
    }
    return Math.min(Math.min(followedFrom, claimed), log.pinnedFrom());
  }

  @Override
  Retention.@Nullable Reason reason(Segment[] all, long written, long freeBytes) {
    return reason(all, spareBases(written), written, neededFrom(written), freeBytes);
  }

  private Retention.@Nullable Reason reason(
      Segment[] all, List<BaseInfo> spare, long written, long neededFrom, long freeBytes) {
    LogOptions options = log.options();
    // Spare bases count towards the free-space limit, but not towards the retention size.
    long spareBytes = spare.stream().mapToLong(BaseInfo::bytes).sum();
    long oldestEnd = all[0].end(written);
    // The second case is a segment that is about to be fetched.
    boolean isFetched =
        oldestEnd <= log.fetchedUpTo()
            || (all[0].start() < log.segments()[0].start()
                && !log.formerSegments().contains(all[0]));
    boolean outlastsSize =
        RestoreBases.needsOldest(all, log.storedBases(), log.storesEmptyStart(), written, options)
            || (isFetched
                && absentFrom < oldestEnd
                && Retention.isWithinPeakSize(all, log.storedBases(), written, options));
    return Retention.reasonToRetire(
        all,
        basesWithout(spare),
        written,
        neededFrom,
        freeBytes - spareBytes,
        outlastsSize ? options.withRetention(Long.MAX_VALUE, options.retentionMillis()) : options,
        options.environment().monotonicMillis());
  }

  @Override
  @Nullable Headroom headroom(long offset, long end, long roomBytes) {
    Segment segment = log.segmentAt(offset);
    long nowMillis = log.environment().monotonicMillis();
    return segment == null
        ? null
        : Retention.headroom(
            segment, log.index(), log.bases(), end, roomBytes, log.options(), nowMillis);
  }

  @Override
  @Nullable Headroom headroom(Claim claim, long end, long roomBytes) {
    Segment segment = log.segmentAt(claim.offset());
    return segment == null
        ? null
        : Retention.headroom(
            claim, segment, log.index(), log.bases(), end, roomBytes, log.options());
  }
}

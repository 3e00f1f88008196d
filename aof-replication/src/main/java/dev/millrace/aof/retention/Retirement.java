package dev.millrace.aof.retention;

import dev.millrace.aof.core.Base;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.Edit;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.ledger.RetentionLimit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the files that retention takes out of an AOF, by the rules of {@link Retention} and by
 * what its readers have asked for.
 *
 * <p>Threads: any, except that the methods with an {@link Edit} run under the AOF's lock.
 */
abstract sealed class Retirement permits DiskRetirement, MemoryRetirement {
  final Catalog log;
  final BaseClaims baseClaims;

  // See LogRetention for these.
  volatile long followedFrom = Long.MAX_VALUE;
  volatile List<Claim> claims = List.of();
  volatile long absentFrom = Long.MAX_VALUE;
  volatile RetentionLimit lastLimit = RetentionLimit.SIZE;

  Retirement(Catalog log) {
    this.log = log;
    this.baseClaims = new BaseClaims(log.store());
  }

  /** Begins a {@link RetentionPass}: retires the bases that are corrupt or no longer needed. */
  final void retireUselessBases(Edit edit) throws IOException {
    log.baseFiles().stream()
        .skip(1)
        .filter(Base::isBad)
        .forEach(base -> edit.retireBase(base.info(), RetentionLimit.BAD_SEGMENT));
    retireUnneededBases(edit);
  }

  abstract void retireUnneededBases(Edit edit) throws IOException;

  /**
   * Takes the oldest segment or an old base out of the AOF.
   *
   * @param freeBytes the free space once the pending deletions are done
   * @return false if the {@link Retention} limits are met, or a {@link Pin} prevents the deletion
   */
  abstract boolean retireNext(Edit edit, long freeBytes);

  /** Why the first of these segments would be retired; null if it would be kept. */
  abstract Retention.@Nullable Reason reason(Segment[] all, long written, long freeBytes);

  /** See {@link LogRetention#headroom(long, long)}. */
  abstract @Nullable Headroom headroom(long offset, long end, long roomBytes);

  /** See {@link LogRetention#headroom(Claim, long)}. */
  abstract @Nullable Headroom headroom(Claim claim, long end, long roomBytes);

  final boolean retireOldestSegment(Edit edit, Retention.Reason reason, boolean overridesReaders) {
    boolean isRetired = edit.retireOldestSegment(reason.limit(), reason.text(), overridesReaders);
    if (isRetired) {
      lastLimit = reason.limit();
    }
    return isRetired;
  }

  /** Retires the bases that serve neither replication nor a restore. */
  final void retireSurplusBases(Edit edit) {
    long written = log.writtenOffset();
    LogOptions options = log.options();
    List<BaseInfo> spare = spareBases(written);
    long budgetBytes =
        RestoreBases.budgetBytes(log.storedSegments(), basesWithout(spare), written, options);
    List<BaseInfo> surplus =
        options.basesKept() == 1
            ? spare
            : RestoreBases.surplus(spare, log.storedSegments(), written, budgetBytes);
    surplus.forEach(base -> edit.retireBase(base, RetentionLimit.SIZE));
  }

  /**
   * Returns the bases that replication does not need, oldest first. It needs the newest ones, and a
   * few that replicas have reserved for a full sync. If too many are reserved, older bases take
   * priority, so that a new full sync never displaces a running one.
   */
  final List<BaseInfo> spareBases(long written) {
    Set<Long> claimed = claimedBases(written);
    List<BaseInfo> older =
        new ArrayList<>(
            log.storedBases().stream().skip(log.options().basesKept()).toList().reversed());
    older.removeAll(
        older.stream()
            .filter(base -> claimed.contains(base.offset()))
            .limit(BaseClaims.RESERVED_MAX)
            .toList());
    return older;
  }

  final List<BaseInfo> basesWithout(List<BaseInfo> spare) {
    return log.storedBases().stream().filter(base -> !spare.contains(base)).toList();
  }

  /**
   * Returns the offsets of the bases that replicas have reserved ({@link BaseClaim}). Ignores
   * expired reservations and deleted bases.
   */
  final Set<Long> claimedBases(long written) {
    List<BaseInfo> all = log.storedBases();
    long sizeLimit = Retention.sizeLimit(all, log.options());
    return baseClaims.all().stream()
        .filter(
            claim -> Retention.isActive(claim.stream(), log.storedSegments(), written, sizeLimit))
        .map(BaseClaim::offset)
        .filter(offset -> all.stream().anyMatch(base -> base.offset() == offset))
        .collect(Collectors.toSet());
  }
}

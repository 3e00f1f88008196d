package dev.millrace.engine.consensus.member;

import java.util.concurrent.TimeUnit;

/** Detects a disk that cannot be written: it is full, it has failed, or it makes no progress. */
class DiskWatch {
  /**
   * At most this much of the time between two disk checks counts as an fsync stall. A longer gap
   * means that the process was paused, which is not the disk's fault.
   */
  private static final long GAP_MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final Host host;
  private final long limitNanos;
  private long checkedAt;
  private long durable;
  private long written;
  private long stalledNanos;

  /** Creates a detector that tolerates an fsync of up to {@code limitNanos}. */
  DiskWatch(Host host, long limitNanos) {
    this.host = host;
    this.limitNanos = limitNanos;
  }

  void check(long now) {
    long durableBefore = durable;
    long writtenBefore = written;
    durable = host.durable();
    written = host.written();
    // The journal writes nothing during an fsync, so new bytes cannot hide one that hangs.
    boolean hasMoved = durable != durableBefore || written != writtenBefore;
    boolean isStalled = durable >= 0 && !hasMoved && durable < host.end();
    stalledNanos = isStalled ? stalledNanos + Math.min(now - checkedAt, GAP_MAX_NANOS) : 0;
    checkedAt = now;
  }

  boolean isBad() {
    return host.isDiskFailing() || stalledNanos >= limitNanos;
  }
}

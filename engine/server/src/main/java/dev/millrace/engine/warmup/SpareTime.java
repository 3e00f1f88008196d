package dev.millrace.engine.warmup;

import java.util.concurrent.TimeUnit;

/**
 * Limits the {@link Rehearsal} to a quarter of a core, and stops it while others need the machine.
 * A low thread priority would hold back neither the JIT compiler nor a server in another cgroup.
 *
 * <p>Owned by: one thread.
 */
final class SpareTime {
  /** The kernel counts CPU time in ticks, so the load of a shorter period is imprecise. */
  static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** Just under a quarter, because the JIT compiler works on after the last round. */
  private static final double SHARE = 0.24;

  private static final double BUSY_LOAD = 0.6;

  /** A shorter load is often the JIT compiler of a server nearby. */
  private static final long BUSY_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

  /** Measures the use of the CPU. */
  interface Meter {
    /** How many cores the process may use; a fraction under a quota. */
    double cores();

    /** The CPU time that the rehearsal has caused since the last call. */
    long ownNanos();

    /** The share of {@link #cores} that was used since the last call; negative if unknown. */
    double load();
  }

  private final Meter meter;
  private long sampledNanos;
  private long creditNanos;
  private long busyNanos;
  private long roundBeganNanos;

  SpareTime(Meter meter, long nowNanos) {
    this.meter = meter;
    this.sampledNanos = nowNanos;
    this.roundBeganNanos = nowNanos;
  }

  /** The pause after a round, which spreads the rounds so that requests find a free core. */
  long roundEnded(long nowNanos) {
    return Math.min(nowNanos - roundBeganNanos, SAMPLE_NANOS);
  }

  /** How long to wait before asking again; 0 if a round may begin. */
  long pauseNanos(long nowNanos) {
    if (nowNanos - sampledNanos >= SAMPLE_NANOS) {
      sample(nowNanos - sampledNanos);
      sampledNanos = nowNanos;
    }
    roundBeganNanos = nowNanos;
    return creditNanos < 0 || busyNanos > 0 ? SAMPLE_NANOS : 0;
  }

  /** Whether the machine has been busy for so long that the stage should close. */
  boolean isLacking() {
    return busyNanos >= BUSY_NANOS_MAX;
  }

  private void sample(long nanos) {
    long ownNanos = meter.ownNanos();
    // Unused time is not saved up beyond one sample.
    creditNanos =
        Math.min(
            creditNanos + (long) (SHARE * (double) nanos) - ownNanos,
            (long) (SHARE * SAMPLE_NANOS));
    double othersLoad = meter.load() - (double) ownNanos / (double) nanos / meter.cores();
    busyNanos = othersLoad >= BUSY_LOAD ? busyNanos + nanos : 0;
  }
}

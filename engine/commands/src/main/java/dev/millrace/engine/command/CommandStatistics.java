package dev.millrace.engine.command;

/**
 * The INFO COMMANDSTATS counters of one command.
 *
 * <p>Owned by: executor thread.
 */
public final class CommandStatistics {
  private final SlowCalls slowCalls = new SlowCalls();
  private long calls;
  private long nanos;
  private long rejected;
  private long failed;

  /** Counts a call that ran. */
  public void ran(long durationNanos, boolean withError) {
    calls++;
    nanos += durationNanos;
    if (withError) {
      failed++;
    }
  }

  /**
   * Updates the run time and failure count when a blocked command, such as BLPOP, is retried or
   * ends. Unlike {@link #ran}, this does not increment the call count.
   */
  public void ended(long durationNanos, boolean withError) {
    nanos += durationNanos;
    if (withError) {
      failed++;
    }
  }

  /** Counts a call refused before it ran. */
  public void rejected() {
    rejected++;
  }

  public long calls() {
    return calls;
  }

  public long nanos() {
    return nanos;
  }

  public long rejectedCalls() {
    return rejected;
  }

  public long failedCalls() {
    return failed;
  }

  public SlowCalls slowCalls() {
    return slowCalls;
  }

  /** Resets the counters, for CONFIG RESETSTAT. */
  public void reset() {
    slowCalls.reset();
    calls = 0;
    nanos = 0;
    rejected = 0;
    failed = 0;
  }
}

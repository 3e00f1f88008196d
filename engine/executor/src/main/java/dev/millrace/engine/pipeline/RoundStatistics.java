package dev.millrace.engine.pipeline;

/**
 * Counts executor loop iterations ("rounds") and the request batches that they run. INFO reports
 * rounds as event loop cycles. A batch holds the commands from one socket read. Callers supply all
 * durations; this class reads no clock.
 *
 * <p>Owned by: executor thread.
 */
public final class RoundStatistics {
  private long rounds;
  private long roundsWithBatches;
  private long nanos;
  private long commandNanos;
  private long batches;
  private long commands;

  void took(int batchCount, int commandCount) {
    roundsWithBatches += batchCount > 0 ? 1 : 0;
    batches += batchCount;
    commands += commandCount;
  }

  void ranCommands(long durationNanos) {
    commandNanos += durationNanos;
  }

  void ended(long durationNanos) {
    rounds++;
    nanos += durationNanos;
  }

  public long rounds() {
    return rounds;
  }

  public long roundsWithBatches() {
    return roundsWithBatches;
  }

  /** The total duration of all executor loop iterations, excluding idle waits. */
  public long micros() {
    return nanos / 1000;
  }

  /** The part of {@link #micros} spent on client commands. */
  public long commandMicros() {
    return commandNanos / 1000;
  }

  public long batches() {
    return batches;
  }

  /** The commands in all {@link #batches}. */
  public long commands() {
    return commands;
  }

  void reset() {
    rounds = 0;
    roundsWithBatches = 0;
    nanos = 0;
    commandNanos = 0;
    batches = 0;
    commands = 0;
  }
}

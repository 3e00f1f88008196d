package dev.millrace.engine.pipeline;

/**
 * Counts the executor's rounds, which INFO reports as event loop cycles, and the batches that they
 * take. A batch is what one read from a client's socket contained. It reads no clock itself.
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

  /** The duration of all rounds, without the waits between them. */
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

package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.Trait;
import java.util.function.LongSupplier;

/**
 * Gives the end time of each command, for the statistics and the slow log.
 *
 * <p>Reading the clock costs a tenth of a short write. While a replication stream is applied in
 * bulk, the clock is therefore read after only one in {@value #SAMPLE_EVERY} short commands, and
 * the others are taken to last the average. The next reading includes the error, so no time is
 * lost. A short command that is slow by exception is thus charged to one of the next.
 *
 * <p>Owned by: executor thread.
 */
final class CommandTimer {
  static final int SAMPLE_EVERY = 16;
  private static final int SHORT_BYTES_MAX = 1024;
  private static final int SHORT_CHANGES_MAX = 8;

  /** Keeps one pause of the thread from inflating the estimates after it. */
  private static final long SHORT_NANOS_MAX = 1000;

  private final LongSupplier nanoClock;
  private long lastNanos;
  private long averageNanos;
  private int estimated;

  CommandTimer(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.lastNanos = nanoClock.getAsLong();
  }

  /**
   * Whether a command that has just run is of a kind and size that is quick. So is EXEC's own work.
   */
  static boolean wasShort(Command command, long bytes, long changes) {
    return (command.has(CommandFlag.FAST)
            || command.has(Trait.CONSTANT_TIME)
            || command.has(Trait.RUNS_QUEUE))
        && bytes <= SHORT_BYTES_MAX
        && changes <= SHORT_CHANGES_MAX;
  }

  /** Returns the end time of a command; never earlier than its start. */
  long end(long startNanos, boolean wasShort) {
    // EXEC ends after the commands that it has run.
    long from = Math.max(startNanos, lastNanos);
    if (wasShort && ++estimated < SAMPLE_EVERY) {
      lastNanos = from + averageNanos;
      return lastNanos;
    }
    long nowNanos = nanoClock.getAsLong();
    if (wasShort) {
      averageNanos =
          Math.clamp(
              averageNanos + (nowNanos - from - averageNanos) / SAMPLE_EVERY, 0, SHORT_NANOS_MAX);
    }
    estimated = 0;
    lastNanos = Math.max(from, nowNanos);
    return lastNanos;
  }
}

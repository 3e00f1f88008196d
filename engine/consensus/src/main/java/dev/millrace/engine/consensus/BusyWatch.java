package dev.millrace.engine.consensus;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.consensus.member.Message;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/**
 * Sends liveness notices while the executor runs a long command, so that other nodes do not replace
 * this node or remove it from the in-sync set. The notices stop if one command exceeds {@code
 * busy-reply-threshold}, or if the process stops. They renew no lease, so safety does not depend on
 * them.
 *
 * <p>Threads: {@link #ticked} runs on the executor, {@link #check} on {@code consensus-busy}.
 */
final class BusyWatch implements AutoCloseable {
  /** The executor counts as busy after this long without a tick: 1.5 × the tick interval. */
  private static final long BUSY_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

  private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long NOTICE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * Used if {@code busy-reply-threshold} is 0 (unlimited), because a hung node must still be
   * replaced.
   */
  private static final long DEFAULT_THRESHOLD_MILLIS = 5000;

  private record Tick(long nanos, Map<String, Message> notices) {}

  private final LongSupplier progress;
  private final LongSupplier thresholdMillis;
  private final BiConsumer<String, Message> send;
  private volatile Tick last;
  private volatile boolean isClosed;

  // Accessed only by the consensus-busy thread.
  private long seenProgress;
  private long commandSince;
  private long sentAt;

  /**
   * Creates the watcher without starting its thread.
   *
   * @param progress a counter that changes with each command
   */
  BusyWatch(
      LongSupplier progress,
      LongSupplier thresholdMillis,
      BiConsumer<String, Message> send,
      long now) {
    this.progress = progress;
    this.thresholdMillis = thresholdMillis;
    this.send = send;
    last = new Tick(now, Map.of());
    commandSince = now;
    sentAt = now - NOTICE_NANOS;
  }

  void start(Environment environment, LongSupplier clock) {
    environment
        .newThread(
            "consensus-busy",
            () -> {
              while (!isClosed) {
                environment.parkNanos(CHECK_NANOS);
                check(clock.getAsLong());
              }
            })
        .start();
  }

  /** Returns the time since the executor's last tick, or 0 if the next tick is not overdue. */
  long busyNanos(long now) {
    long gap = now - last.nanos;
    return gap > BUSY_AFTER_NANOS ? gap : 0;
  }

  /**
   * Records an executor tick, and the notice to send to each address if the executor becomes busy.
   */
  void ticked(long now, Map<String, Message> notices) {
    last = new Tick(now, notices);
  }

  void check(long now) {
    long current = progress.getAsLong();
    boolean isBusy = busyNanos(now) > 0;
    if (current != seenProgress) {
      seenProgress = current;
      commandSince = now;
    }
    Tick tick = last;
    long threshold = thresholdMillis.getAsLong();
    long limit =
        TimeUnit.MILLISECONDS.toNanos(threshold == 0 ? DEFAULT_THRESHOLD_MILLIS : threshold);
    if (isBusy
        && now - Math.max(commandSince, tick.nanos + BUSY_AFTER_NANOS) < limit
        && now - sentAt >= NOTICE_NANOS) {
      sentAt = now;
      tick.notices.forEach(send);
    }
  }

  @Override
  public void close() {
    isClosed = true;
  }
}

package dev.millrace.engine.consensus;

import dev.millrace.engine.consensus.member.Message;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/**
 * Tells the other nodes that this one is alive while its executor runs a long command, so that they
 * neither replace nor dismiss it. It falls silent once one command exceeds {@code
 * busy-reply-threshold}, and with the process. It renews no lease, so safety does not depend on it.
 *
 * <p>Threads: {@link #ticked} runs on the executor, {@link #look} on {@code consensus-busy}.
 */
final class BusyWatch implements AutoCloseable {
  /** Half as long again as the executor's ticks are apart. */
  private static final long BUSY_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long NOTICE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** For a threshold of 0, which limits no script: a node that hangs must still be replaced. */
  private static final long DEFAULT_THRESHOLD_MILLIS = 5000;

  private record Tick(long nanos, Map<String, Message> notices) {}

  private final LongSupplier progress;
  private final LongSupplier thresholdMillis;
  private final BiConsumer<String, Message> send;
  private volatile Tick last;
  private volatile boolean isClosed;

  // The watching thread's own.
  private long seenProgress;
  private long commandSince;
  private long sentAt;

  /**
   * A watch that is not started yet.
   *
   * @param progress changes with each command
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

  void start(LongSupplier clock) {
    Thread.ofPlatform()
        .daemon()
        .name("consensus-busy")
        .start(() -> {
          while (!isClosed) {
            LockSupport.parkNanos(LOOK_NANOS);
            look(clock.getAsLong());
          }
        });
  }

  /** For how long the executor has been kept from its ticks; 0 if no longer than usual. */
  long busyNanos(long now) {
    long gap = now - last.nanos;
    return gap > BUSY_AFTER_NANOS ? gap : 0;
  }

  /** The executor has had time for a tick; these notices, by address, are due if it gets busy. */
  void ticked(long now, Map<String, Message> notices) {
    last = new Tick(now, notices);
  }

  void look(long now) {
    long present = progress.getAsLong();
    boolean isBusy = busyNanos(now) > 0;
    if (present != seenProgress) {
      seenProgress = present;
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

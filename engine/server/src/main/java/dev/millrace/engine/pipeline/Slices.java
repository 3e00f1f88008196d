package dev.millrace.engine.pipeline;

import dev.millrace.engine.pipeline.Slice.Share;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Runs the steps of each {@link Slice}, and divides the executor's time by its {@link Share}.
 *
 * <p>Owned by: executor thread.
 */
final class Slices {

  /** The pause between steps of background work on an idle server. It lets other threads run. */
  private static final long PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

  /**
   * The server is busy while commands take more than 1/{@value} of the executor's time. That is
   * little, because the I/O threads and the journal may need the same cores.
   */
  private static final int BUSY_DIVISOR = 8;

  private static final long BUSY_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(20);

  /** On a busy server, a step in spare time is followed by a rest of so many times its length. */
  private static final int REST_FACTOR = 15;

  /** Bounds the rest after a step that was long, or during which the thread lost its core. */
  private static final long REST_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(3);

  private static final long NO_WORK = Long.MAX_VALUE;

  private final List<Slice> all;
  private final LongSupplier nanoClock;
  private boolean isShared;
  private long owedNanos;

  // Commands are timed only while some task waits for spare time.
  private boolean isSpareWanted;
  private long busyUntil;
  private long restUntil;

  Slices(List<Slice> all, LongSupplier nanoClock) {
    this.all = List.copyOf(all);
    this.nanoClock = nanoClock;
    this.busyUntil = nanoClock.getAsLong();
    this.restUntil = busyUntil;
  }

  /** Returns the nanoseconds to pause before the next step, or -1 if there is no more work. */
  long run(LongSupplier clockMillis) {
    long pauseNanos = NO_WORK;
    boolean hasSpare = false;
    isShared = false;
    for (int i = 0; i < all.size(); i++) {
      Slice slice = all.get(i);
      long nowMillis = clockMillis.getAsLong();
      Share share = slice.share();
      hasSpare |= share == Share.SPARE;
      long next =
          switch (share) {
            case EQUAL -> stepAsCommands(slice, nowMillis);
            case STEP -> step(slice, nowMillis);
            case SPARE -> stepInSpareTime(slice, nowMillis);
          };
      pauseNanos = Math.min(pauseNanos, next);
    }
    isSpareWanted = hasSpare;
    return pauseNanos == NO_WORK ? -1 : pauseNanos;
  }

  private static long step(Slice slice, long nowMillis) {
    if (!slice.run(nowMillis)) {
      return NO_WORK;
    }
    return slice.mayPause() ? PAUSE_NANOS : 0;
  }

  private long stepAsCommands(Slice slice, long nowMillis) {
    long start = isSpareWanted ? nanoClock.getAsLong() : 0;
    long pauseNanos = step(slice, nowMillis);
    isShared |= pauseNanos != NO_WORK;
    workedSince(start);
    return pauseNanos;
  }

  /** Counts other work, such as the master's commands, towards a busy server. */
  void workedSince(long startNanos) {
    if (isSpareWanted) {
      ranCommands(nanoClock.getAsLong() - startNanos);
    }
  }

  private long stepInSpareTime(Slice slice, long nowMillis) {
    long start = nanoClock.getAsLong();
    long restNanos = Math.min(busyUntil - start, restUntil - start);
    if (restNanos > PAUSE_NANOS) {
      return restNanos;
    }
    long pauseNanos = step(slice, nowMillis);
    long end = nanoClock.getAsLong();
    restUntil = end + Math.min(REST_FACTOR * (end - start), REST_NANOS_MAX);
    return pauseNanos;
  }

  private void ranCommands(long nanos) {
    long now = nanoClock.getAsLong();
    busyUntil = now + Math.min(Math.max(0, busyUntil - now) + BUSY_DIVISOR * nanos, BUSY_NANOS_MAX);
  }

  /** Records a round's duration, and the part of it that clients' commands took. */
  void roundEnded(long nanos, long clientNanos) {
    owedNanos = isShared ? Math.max(owedNanos, clientNanos) - (nanos - clientNanos) : 0;
    if (isSpareWanted) {
      ranCommands(clientNanos);
    }
  }

  /** Whether new requests must wait for another round. */
  boolean isOwedTime() {
    return owedNanos > 0;
  }
}

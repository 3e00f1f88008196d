package dev.millrace.engine.pipeline;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Runs one step of each {@link Slice} per round, and accounts for the time that clients owe to
 * those that {@link Slice#sharesEqually share equally}.
 *
 * <p>Owned by: executor thread.
 */
final class Slices {
  /** The pause between steps of background work on an idle server. It lets other threads run. */
  private static final long PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

  private final List<Slice> all;
  private boolean isShared;
  private long owedNanos;

  Slices(List<Slice> all) {
    this.all = List.copyOf(all);
  }

  /** Returns the nanoseconds to pause before the next step, or -1 if there is no more work. */
  long run(LongSupplier clockMillis) {
    long pauseNanos = -1;
    isShared = false;
    for (int i = 0; i < all.size(); i++) {
      Slice slice = all.get(i);
      if (slice.run(clockMillis.getAsLong())) {
        pauseNanos = pauseNanos == 0 || !slice.mayPause() ? 0 : PAUSE_NANOS;
        isShared |= slice.sharesEqually();
      }
    }
    return pauseNanos;
  }

  /** Records a round's duration, and the part of it that clients' commands took. */
  void roundEnded(long nanos, long clientNanos) {
    owedNanos = isShared ? Math.max(owedNanos, clientNanos) - (nanos - clientNanos) : 0;
  }

  /** Whether new requests must wait for another round. */
  boolean isOwedTime() {
    return owedNanos > 0;
  }
}

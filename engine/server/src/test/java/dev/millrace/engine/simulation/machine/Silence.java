package dev.millrace.engine.simulation.machine;

import java.util.concurrent.TimeUnit;

/** Measures for how long a socket has moved no bytes, by its host's clock. */
final class Silence {

  /** Bytes may move between a server's decision to time out and the moment at which it says so. */
  private static final long RACE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final Host host;
  private long movedNanos;
  private long earlierNanos;
  private long earlierEndNanos;

  Silence(Host host) {
    this.host = host;
    movedNanos = host.nanoTime();
  }

  void moved() {
    long nowNanos = host.nanoTime();
    if (nowNanos - movedNanos > RACE_NANOS) {
      earlierNanos = nowNanos - movedNanos;
      earlierEndNanos = nowNanos;
    }
    movedNanos = nowNanos;
  }

  /** The length of the present silence, or of one that has only just ended. */
  long millis() {
    long nowNanos = host.nanoTime();
    long justEnded = nowNanos - earlierEndNanos <= RACE_NANOS ? earlierNanos : 0;
    return TimeUnit.NANOSECONDS.toMillis(Math.max(nowNanos - movedNanos, justEnded));
  }
}

package dev.millrace.engine.net;

/**
 * Measures how long a TLS handshake has waited for its peer. The clock is paused while the server
 * is working, so that server overload does not time clients out.
 *
 * <p>Threads: any.
 */
final class PeerClock {
  private static final long STOPPED = Long.MIN_VALUE;

  private long earlierNanos;
  private long startedNanos;

  /** Creates a running clock. */
  PeerClock(long nowNanos) {
    startedNanos = nowNanos;
  }

  synchronized void stop(long nowNanos) {
    earlierNanos = waitedNanos(nowNanos);
    startedNanos = STOPPED;
  }

  synchronized void start(long nowNanos) {
    startedNanos = nowNanos;
  }

  synchronized long waitedNanos(long nowNanos) {
    return startedNanos == STOPPED ? earlierNanos : earlierNanos + nowNanos - startedNanos;
  }
}

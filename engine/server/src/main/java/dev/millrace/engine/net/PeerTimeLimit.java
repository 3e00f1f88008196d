package dev.millrace.engine.net;

import java.util.concurrent.TimeUnit;

/**
 * How long a TLS handshake may wait for its peer. In a reconnect storm the clients' machines are
 * overloaded too, and a client that is dropped starts again, so a fixed limit can keep all of them
 * out for ever. The limit is therefore extended while slow peers are seen to make progress.
 *
 * <p>Threads: any.
 */
final class PeerTimeLimit {
  private static final long USUAL_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long EXTENDED_NANOS = TimeUnit.SECONDS.toNanos(120);
  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(2);

  private volatile long extendedUntilNanos;

  PeerTimeLimit(long nowNanos) {
    extendedUntilNanos = nowNanos;
  }

  /** Records that a peer completed a handshake flight after {@code waitedNanos}. */
  void progressed(long waitedNanos, long nowNanos) {
    if (waitedNanos >= SLOW_NANOS) {
      extendedUntilNanos = nowNanos + USUAL_NANOS;
    }
  }

  long nanos(long nowNanos) {
    return nowNanos - extendedUntilNanos < 0 ? EXTENDED_NANOS : USUAL_NANOS;
  }
}

package dev.millrace.engine.net;

import java.util.concurrent.TimeUnit;

/**
 * The timeout for a TLS handshake's peer. In a reconnect storm, the clients' machines are
 * overloaded too. With a fixed timeout, all clients could time out and retry forever. The timeout
 * is therefore extended while slow peers are seen to make progress.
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

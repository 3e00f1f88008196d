package dev.millrace.engine.net;

import java.util.concurrent.TimeUnit;

/**
 * Decides how long a TLS handshake may wait for the client. When very many clients reconnect at
 * once, their machines are overloaded too and respond slowly. With a fixed timeout, they could all
 * time out and retry forever. So the timeout is extended as long as slow clients do eventually
 * respond.
 *
 * <p>Threads: any.
 */
final class PeerTimeLimit {
  private static final long DEFAULT_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long EXTENDED_NANOS = TimeUnit.SECONDS.toNanos(120);
  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(2);

  private volatile long extendedUntilNanos;

  PeerTimeLimit(long nowNanos) {
    extendedUntilNanos = nowNanos;
  }

  /**
   * Records how long a client took to respond during its TLS handshake. A slow response temporarily
   * extends the handshake timeout for all clients.
   */
  void progressed(long waitedNanos, long nowNanos) {
    if (waitedNanos >= SLOW_NANOS) {
      extendedUntilNanos = nowNanos + DEFAULT_NANOS;
    }
  }

  long nanos(long nowNanos) {
    return nowNanos - extendedUntilNanos < 0 ? EXTENDED_NANOS : DEFAULT_NANOS;
  }
}

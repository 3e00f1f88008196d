package dev.millrace.engine.net.transport;

import java.io.IOException;
import java.util.function.Supplier;

/**
 * A listening socket, TCP or Unix.
 *
 * <p>Threads: one accepts, and another may {@link #interrupt} it.
 */
public interface Listener {
  /**
   * TCP keepalive timing. As in Redis, the probe interval is a third of the idle time.
   *
   * @param idleSeconds {@code tcp-keepalive}; 0 disables keepalive
   */
  record KeepAlive(int idleSeconds) {
    static final int PROBES = 3;

    /** The maximum that Linux accepts. */
    private static final int SECONDS_MAX = Short.MAX_VALUE;

    public KeepAlive {
      idleSeconds = Math.min(idleSeconds, SECONDS_MAX);
    }

    boolean isOn() {
      return idleSeconds > 0;
    }

    int intervalSeconds() {
      return Math.max(1, idleSeconds / PROBES);
    }
  }

  /** The TCP port; 0 for a Unix socket. */
  int port();

  /**
   * Waits for the next client.
   *
   * @param keepAlive supplies the TCP keepalive settings; called after the client has connected, so
   *     that the current settings apply
   */
  AcceptedSocket accept(Supplier<KeepAlive> keepAlive) throws IOException;

  /** Makes the current and every later {@link #accept} fail. */
  void interrupt();

  /**
   * Closes the socket. Call only after {@link #interrupt}, once no thread is in {@link #accept}.
   */
  void close();
}

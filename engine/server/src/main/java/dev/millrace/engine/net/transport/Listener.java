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
   * The timing of TCP keepalive, in Redis's proportions: the probes take as long again as the idle
   * time.
   *
   * @param idleSeconds {@code tcp-keepalive}; 0 turns it off
   */
  record KeepAlive(int idleSeconds) {
    static final int PROBES = 3;

    /** Linux refuses more. */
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
   * @param keepAlive asked when the client has arrived
   */
  AcceptedSocket accept(Supplier<KeepAlive> keepAlive) throws IOException;

  /** Makes the current and every later {@link #accept} fail. */
  void interrupt();

  /** Frees the socket, after {@link #interrupt} and once no thread accepts. */
  void close();
}

package dev.millrace.engine.net;

import dev.millrace.engine.net.transport.AcceptedSocket;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs failed TLS handshakes, at most one every few seconds. Each line gives the reason for the
 * latest failure, and the number of earlier failures that were not logged.
 *
 * <p>Threads: any.
 */
final class HandshakeFailures {
  static final String HUNG_UP = "the peer closed the connection during the handshake";

  private static final Logger LOG = LoggerFactory.getLogger(HandshakeFailures.class);
  private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  private long loggedNanos = System.nanoTime() - LOG_INTERVAL_NANOS;
  private long suppressed;

  /** Reports a handshake that was rejected, or abandoned by the client. */
  synchronized void report(AcceptedSocket socket, String reason) {
    long now = System.nanoTime();
    if (now - loggedNanos < LOG_INTERVAL_NANOS) {
      suppressed++;
      return;
    }
    String others = suppressed == 0 ? "" : " (" + suppressed + " earlier failures were not logged)";
    LOG.warn(
        "TLS handshake with {} failed: {}{}",
        Connection.text(socket.remote(), "?"),
        reason,
        others);
    loggedNanos = now;
    suppressed = 0;
  }

  /** The message of the root cause, which is where certificate errors are described. */
  static String reason(Throwable failure) {
    Throwable innermost = failure;
    while (innermost.getCause() != null) {
      innermost = innermost.getCause();
    }

    String message = innermost.getMessage();
    return message == null ? innermost.getClass().getSimpleName() : message;
  }
}

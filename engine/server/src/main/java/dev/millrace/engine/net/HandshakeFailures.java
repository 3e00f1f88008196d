package dev.millrace.engine.net;

import dev.millrace.engine.net.transport.AcceptedSocket;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs failed TLS handshakes, rate-limited to one line every few seconds with the latest reason and
 * the number of suppressed failures.
 *
 * <p>Threads: any.
 */
final class HandshakeFailures {
  static final String HUNG_UP = "the peer closed the connection during the handshake";

  private static final Logger LOG = LoggerFactory.getLogger(HandshakeFailures.class);
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private long toldNanos = System.nanoTime() - SILENCE_NANOS;
  private long untold;

  /** Reports a handshake that was rejected, or abandoned by the client. */
  synchronized void report(AcceptedSocket socket, String reason) {
    long now = System.nanoTime();
    if (now - toldNanos < SILENCE_NANOS) {
      untold++;
      return;
    }
    String others = untold == 0 ? "" : " (" + untold + " earlier failures were not logged)";
    LOG.warn(
        "TLS handshake with {} failed: {}{}",
        Connection.text(socket.remote(), "?"),
        reason,
        others);
    toldNanos = now;
    untold = 0;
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

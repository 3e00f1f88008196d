package dev.millrace.tools.resp;

import dev.millrace.engine.client.Reply;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Sends PINGs until it is closed, so that a server's {@code timeout} spares a connection that a
 * {@link Session} could not open again, such as one in the middle of the replication handshake.
 *
 * <p>Threads: the caller must not use the connection until {@link #close} has returned.
 */
public final class KeepAlive implements AutoCloseable {
  private final CountDownLatch closed = new CountDownLatch(1);
  private final CompletableFuture<Optional<Exception>> failure = new CompletableFuture<>();

  /** Takes over a connection on which no reply is outstanding. */
  public KeepAlive(RespConnection connection) {
    Thread.ofPlatform().name("keep-alive").daemon().start(() -> failure.complete(ping(connection)));
  }

  private Optional<Exception> ping(RespConnection connection) {
    try {
      while (!closed.await(Session.IDLE_MILLIS_MAX, TimeUnit.MILLISECONDS)) {
        Reply _ = connection.request("PING");
      }
      return Optional.empty();
    } catch (IOException | InterruptedException e) {
      return Optional.of(e);
    }
  }

  /**
   * Hands the connection back.
   *
   * @throws IOException if a PING got no reply
   */
  @Override
  public void close() throws IOException {
    closed.countDown();
    Exception cause = failure.join().orElse(null);
    if (cause != null) {
      throw new IOException("no reply to PING: " + cause.getMessage(), cause);
    }
  }
}

package dev.millrace.engine.net;

import dev.millrace.engine.memory.SpareRegions;
import dev.millrace.engine.protocol.RequestBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A batch of commands from one connection. The event loop passes the batch to the executor, and the
 * executor gives it back through {@link dev.millrace.engine.protocol.ReplyWriter#flush}. Until
 * then, the connection submits no other batch.
 *
 * <p>Owned by: the executor from {@link RequestSink#offer} until it gives the batch back; otherwise
 * the event loop.
 */
public final class RequestBatch extends RequestBuffer {
  private @Nullable Connection connection;

  /**
   * Creates an empty batch.
   *
   * @param spares the spare regions of its event loop
   */
  public RequestBatch(SpareRegions spares) {
    super(spares);
  }

  /** The connection that sent this batch. */
  public Connection connection() {
    return Objects.requireNonNull(connection, "a free batch has no connection");
  }

  void connection(@Nullable Connection owner) {
    connection = owner;
  }
}

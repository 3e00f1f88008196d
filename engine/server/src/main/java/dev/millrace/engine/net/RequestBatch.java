package dev.millrace.engine.net;

import dev.millrace.engine.memory.SpareRegions;
import dev.millrace.engine.protocol.RequestBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A batch of one connection's commands for the executor. The executor returns it by passing it to
 * {@link dev.millrace.engine.protocol.ReplyWriter#flush}; until then the connection submits no
 * other batch.
 *
 * <p>Owned by: its event loop, or the executor from {@link RequestSink#offer} until it is returned.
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

package dev.millrace.engine.following.link;

import dev.millrace.aof.zstd.StreamInput;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replica's side of a full sync over two connections. The RDB arrives on a second connection.
 * Meanwhile, the replication stream arrives on the main connection and is buffered.
 *
 * <p>Owned by: the master link thread. Any thread may call {@link #connection} and {@link
 * #streamAhead}.
 */
final class RdbChannel {
  private static final Logger LOG = LoggerFactory.getLogger(MasterLink.class);

  /** Receives and loads the RDB, returning once the new dataset is installed. */
  @FunctionalInterface
  interface Receiver {
    void receive(MasterConnection from, DatasetPoint point)
        throws IOException, InterruptedException;
  }

  private final MasterLinkSettings settings;
  private final BooleanSupplier isLinkClosed;
  private final Runnable heard;
  private volatile @Nullable MasterConnection connection;
  private volatile @Nullable StreamAhead ahead;

  /**
   * Creates an unconnected channel.
   *
   * @param heard called after each read of the replication stream
   */
  RdbChannel(MasterLinkSettings settings, BooleanSupplier isLinkClosed, Runnable heard) {
    this.settings = settings;
    this.isLinkClosed = isLinkClosed;
    this.heard = heard;
  }

  /** The connection that carries the RDB, or null if no transfer is running. */
  @Nullable MasterConnection connection() {
    return connection;
  }

  /**
   * The replication stream buffered during the RDB transfer; null after {@link #forgetStreamAhead}.
   */
  @Nullable StreamAhead streamAhead() {
    return ahead;
  }

  /**
   * Receives the RDB on the {@code second} connection and then closes that connection.
   *
   * @param stream the replication stream on the first connection
   * @param invitation the master's reply to PSYNC
   */
  void receive(
      MasterConnection first,
      MasterConnection second,
      StreamInput stream,
      String invitation,
      Receiver receiver)
      throws IOException, InterruptedException {
    try (second) {
      connection = second;
      if (isLinkClosed.getAsBoolean()) {
        throw new IOException("the link was closed");
      }
      second.authenticate(settings.user(), settings.password());
      if (first.hasOfferedZstd()) {
        second.offerZstd();
      }
      DatasetPoint point =
          DatasetPoint.askedFor(first, second, invitation, settings.listeningPort());
      LOG.info("receiving the dataset on the RDB channel while buffering the replication stream");
      StreamAhead kept =
          new StreamAhead(
              settings.machine().environment(),
              stream::read,
              settings.directory(),
              settings.streamAheadBytesMax(),
              heard);
      ahead = kept;
      kept.start();
      receiver.receive(second, point);
      LOG.info(
          "buffered {} bytes of the replication stream during the full sync", kept.bytesKept());
    } finally {
      connection = null;
    }
  }

  /**
   * Frees the buffered replication stream. Call only after buffering has ended or the main
   * connection has been closed.
   */
  void forgetStreamAhead() {
    StreamAhead kept = ahead;
    ahead = null;
    if (kept != null) {
      kept.close();
    }
  }
}

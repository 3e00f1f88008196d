package dev.millrace.engine.following.link;

import dev.millrace.aof.zstd.StreamInput;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.following.connection.MasterLinkSettings;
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
  private final Runnable onRead;
  private volatile @Nullable MasterConnection connection;
  private volatile @Nullable StreamAhead ahead;

  /**
   * Creates an unconnected channel.
   *
   * @param onRead called after each read of the replication stream
   */
  RdbChannel(MasterLinkSettings settings, BooleanSupplier isLinkClosed, Runnable onRead) {
    this.settings = settings;
    this.isLinkClosed = isLinkClosed;
    this.onRead = onRead;
  }

  /** The connection that carries the RDB, or null if no transfer is running. */
  @Nullable MasterConnection connection() {
    return connection;
  }

  /**
   * The replication stream buffered during the RDB transfer; null after {@link #closeStreamAhead}.
   */
  @Nullable StreamAhead streamAhead() {
    return ahead;
  }

  /**
   * Receives the RDB on the {@code second} connection and then closes that connection.
   *
   * @param stream the replication stream on the first connection
   * @param psyncReply the master's reply to PSYNC
   */
  void receive(
      MasterConnection first,
      MasterConnection second,
      StreamInput stream,
      String psyncReply,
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
          DatasetPoint.requestOnRdbChannel(first, second, psyncReply, settings.listeningPort());
      LOG.info("receiving the dataset on the RDB channel while buffering the replication stream");
      StreamAhead buffered =
          new StreamAhead(
              settings.machine().environment(),
              stream::read,
              settings.directory(),
              settings.streamAheadBytesMax(),
              onRead);
      ahead = buffered;
      buffered.start();
      receiver.receive(second, point);
      LOG.info(
          "buffered {} bytes of the replication stream during the full sync",
          buffered.bufferedBytes());
    } finally {
      connection = null;
    }
  }

  /**
   * Frees the buffered replication stream. Call only after buffering has ended or the main
   * connection has been closed.
   */
  void closeStreamAhead() {
    StreamAhead buffered = ahead;
    ahead = null;
    if (buffered != null) {
      buffered.close();
    }
  }
}

package dev.millrace.engine.following.link;

import dev.millrace.aof.zstd.StreamInput;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replica's side of a full sync over two connections: the dataset comes by a second one, while
 * the stream after it comes by the first one and is buffered.
 *
 * <p>Owned by: the link's thread; {@link #connection} and {@link #streamAhead} are for any.
 */
final class RdbChannel {
  private static final Logger LOG = LoggerFactory.getLogger(MasterLink.class);

  /** Takes the dataset, and returns once it is installed. */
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
   * Not in use yet.
   *
   * @param heard called after each read of the stream
   */
  RdbChannel(MasterLinkSettings settings, BooleanSupplier isLinkClosed, Runnable heard) {
    this.settings = settings;
    this.isLinkClosed = isLinkClosed;
    this.heard = heard;
  }

  /** The second connection, while it is in use. */
  @Nullable MasterConnection connection() {
    return connection;
  }

  /** The stream that has been buffered, until it is {@link #forgetStreamAhead forgotten}. */
  @Nullable StreamAhead streamAhead() {
    return ahead;
  }

  /**
   * Receives the dataset, and closes the second connection.
   *
   * @param stream the input of the first connection
   * @param invitation what the master answered to PSYNC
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

  /** Frees the buffer. The first connection must be closed, or the buffer must have ended. */
  void forgetStreamAhead() {
    StreamAhead kept = ahead;
    ahead = null;
    if (kept != null) {
      kept.close();
    }
  }
}

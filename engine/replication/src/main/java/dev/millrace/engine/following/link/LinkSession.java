package dev.millrace.engine.following.link;

import dev.millrace.aof.resync.BaseFirstTerms;
import dev.millrace.aof.zstd.StreamInput;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.following.connection.LinkEnds;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.following.connection.MasterHandshake;
import dev.millrace.engine.following.connection.MasterLinkSettings;
import dev.millrace.engine.following.link.MasterLink.Follower;
import dev.millrace.engine.following.link.MasterLink.Position;
import dev.millrace.engine.following.link.MasterLink.StreamSink;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection of a {@link MasterLink}: its handshake, PSYNC, a full sync if required, and then
 * the replication stream.
 *
 * <p>Owned by: the link's thread; any thread may call the accessors and {@link #disconnect}.
 */
final class LinkSession {
  private static final Logger LOG = LoggerFactory.getLogger(MasterLink.class);

  private final MasterLink link;
  private final Follower follower;
  private final MasterLinkSettings settings;
  private final DatasetReceiver datasets;
  private final RdbChannel channel;

  private volatile @Nullable MasterConnection connection;
  private volatile @Nullable StreamInput stream;
  private volatile @Nullable LinkEnds endpoints;

  // True if the master supports only legacy SYNC. We then send no REPLCONF ACK, because the master
  // would reply with an error in the middle of the replication stream.
  private volatile boolean legacySync;

  // Set if the master agreed to send an empty dataset in a full sync (repl-sync-less).
  private volatile boolean withoutDataset;

  private volatile boolean isRepairing;
  private volatile boolean isBaseFirst;

  LinkSession(
      MasterLink link,
      Follower follower,
      MasterLinkSettings settings,
      DatasetReceiver datasets,
      RdbChannel channel) {
    this.link = link;
    this.follower = follower;
    this.settings = settings;
    this.datasets = datasets;
    this.channel = channel;
  }

  @Nullable LinkEnds endpoints() {
    return endpoints;
  }

  boolean isWithoutDataset() {
    return withoutDataset;
  }

  boolean isRepairing() {
    return isRepairing;
  }

  boolean isBaseFirst() {
    return isBaseFirst;
  }

  boolean isCompressed() {
    StreamInput input = stream;
    return input != null && input.isCompressed();
  }

  /** Connects, and passes on the stream until the connection ends. Call {@link #end} after it. */
  void replicate() throws IOException, InterruptedException {
    link.enter(LinkState.CONNECTING);
    try (MasterConnection conn = link.connect()) {
      connection = conn;
      if (link.isClosed()) {
        return;
      }
      link.enter(LinkState.HANDSHAKE);
      withoutDataset = MasterHandshake.perform(conn, settings, follower.resumer() != null);
      datasets.offerResumption(conn);
      StreamInput input = new StreamInput(conn::read, conn.hasOfferedZstd());
      stream = input;
      if (!resync(conn, input)) {
        return;
      }
      try (StreamSink sink = follower.openStream(link, link.receivedOffset())) {
        StreamAhead buffered = channel.streamAhead();
        if (buffered != null) {
          buffered.stopBuffering();
          receive(
              sink,
              (into, from, length) -> {
                if (buffered.bufferedBytes() == 0) {
                  connected(conn);
                }
                return buffered.take(into, from, length);
              });
          channel.closeStreamAhead();
        }
        connected(conn);
        receive(sink, input::read);
      }
    }
  }

  /**
   * Marks the link as up. If the replication stream was buffered during a full sync, call this only
   * once the buffer is drained. Until then, the replica is still out of date.
   */
  private void connected(MasterConnection conn) {
    if (!link.isConnected()) {
      endpoints = conn.endpoints();
      link.up();
    }
  }

  /** Sends PSYNC and handles the reply; returns false if the link should retry later. */
  private boolean resync(MasterConnection conn, StreamInput input)
      throws IOException, InterruptedException {
    Position position = MasterHistory.psyncPosition(conn, link, follower);
    if (position == null) {
      return false;
    }
    boolean reconnects = link.asksForFailover() && follower.mustVetAfterFailover(link, conn);
    String reply = sendPsync(conn, position);
    if (link.asksForFailover()) {
      link.failoverAnswered();
      boolean accepted =
          reply.startsWith("+CONTINUE")
              || reply.startsWith("+FULLRESYNC")
              || reply.startsWith("+RDBCHANNELSYNC")
              || reply.startsWith("+DUALCHANNELSYNC");
      follower.failoverAnswered(link, accepted);
      if (!accepted) {
        throw new IOException("the master replied to PSYNC FAILOVER with " + reply);
      }
      if (reconnects) {
        return false;
      }
    }
    String[] words = reply.split(" ", -1);
    switch (words[0]) {
      case "+CONTINUE" -> {
        ReplicationId id = words.length > 1 ? ReplicationId.parse(words[1]) : null;
        LOG.info(
            "Successful partial resynchronization with master. Continuing at offset {}",
            position.offset());
        link.receivedUpTo(position.offset());
        follower.onPartialResync(link, id);
        return true;
      }
      case "+FULLRESYNC" -> {
        receiveFullSync(conn, DatasetPoint.parseFullResync(reply));
        return true;
      }
      case BaseFirstTerms.REPLY -> {
        DatasetPoint point = DatasetPoint.parseFullResync(reply);
        follower.onBaseFirst(link, point.id(), point.offset());
        isBaseFirst = true;
        receiveFullSync(conn, point);
        return true;
      }
      case BaseFirstTerms.DECLINED -> {
        link.close();
        return false;
      }
      case "+RDBCHANNELSYNC", "+DUALCHANNELSYNC" -> {
        channel.receive(conn, link.connect(), input, reply, this::receiveFullSync);
        return true;
      }
      case "-NOMASTERLINK", "-LOADING" -> {
        LOG.info("the master is not ready: {}", reply);
        return false;
      }
      default -> {
        LOG.info("Master does not support PSYNC or is in error state (reply: {})", reply);
        receiveByLegacySync(conn);
        return true;
      }
    }
  }

  /**
   * Falls back to SYNC for masters before Redis 2.8, which have no replication IDs, offsets or
   * ACKs. We generate a random ID, so a partial resync is never possible.
   */
  private void receiveByLegacySync(MasterConnection conn) throws IOException, InterruptedException {
    LOG.info("Retrying with SYNC...");
    conn.send("SYNC");
    legacySync = true;
    receiveFullSync(
        conn,
        new DatasetPoint(ReplicationId.random(settings.machine().environment().newRandom()), 0));
  }

  private String sendPsync(MasterConnection conn, Position position)
      throws IOException, InterruptedException {
    String id = position.id().toString();
    String firstByte = Long.toString(position.offset() + 1);
    if (link.asksForFailover()) {
      return conn.request("PSYNC", id, firstByte, "FAILOVER");
    }
    boolean isRequired = position.wantsFullSync() || link.needsFullSync();
    isRepairing = !isRequired && follower.beginsRepair(link, conn);
    if (isRequired || isRepairing) {
      return conn.request("PSYNC", "?", "-1");
    }
    List<String> options = follower.returnOptions(link);
    if (!options.isEmpty()) {
      // An earlier release refuses them, and sends all that was missed.
      String _ =
          conn.request(
              Stream.concat(Stream.of("REPLCONF"), options.stream()).toArray(String[]::new));
    }
    return conn.request("PSYNC", id, firstByte);
  }

  private void receiveFullSync(MasterConnection conn, DatasetPoint point)
      throws IOException, InterruptedException {
    link.enter(LinkState.SYNC);
    if (!legacySync && !isBaseFirst) {
      follower.onFullSyncAnnounced();
    }
    datasets.receive(conn, point);
    link.datasetReceived(point.offset());
  }

  /** Passes on the replication stream until the input ends or the link is closed. */
  private void receive(StreamSink sink, StreamAhead.Source from)
      throws IOException, InterruptedException {
    byte[] chunk = new byte[MasterLink.CHUNK_BYTES];
    long offset = link.receivedOffset();
    while (!link.isClosed()) {
      int length = from.read(chunk, 0, chunk.length);
      if (length < 0) {
        return;
      }
      link.recordActivity();
      offset += length;
      link.receivedUpTo(offset);
      sink.write(chunk, length);
    }
  }

  /** Sends an ACK, or a newline during a full sync. Called by the thread that acknowledges. */
  void sendSignOfLife() {
    MasterConnection conn = connection;
    if (conn == null) {
      return;
    }
    try {
      if (link.isConnected() && !legacySync) {
        conn.send(link.acks().command());
      } else if (link.state() == LinkState.SYNC) {
        conn.keepAlive();
      }
    } catch (IOException e) {
      // The reading thread will hit the same failure and report it.
      LOG.debug("acknowledging: {}", e.toString());
    }
  }

  void disconnect() {
    endpoints = null;
    close(connection);
    close(channel.connection());
  }

  /** Disconnects, and frees the buffers. */
  void end() {
    disconnect();
    connection = null;
    channel.closeStreamAhead();
    StreamInput input = stream;
    stream = null;
    if (input != null) {
      input.close();
    }
  }

  private static void close(@Nullable MasterConnection conn) {
    if (conn != null) {
      try {
        conn.close();
      } catch (IOException e) {
        LOG.debug("closing the master link: {}", e.toString());
      }
    }
  }
}

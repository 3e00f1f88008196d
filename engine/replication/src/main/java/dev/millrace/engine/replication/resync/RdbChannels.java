package dev.millrace.engine.replication.resync;

import dev.millrace.aof.transfer.BaseFile;
import dev.millrace.aof.transfer.GrowingBase;
import dev.millrace.backlog.Backlog;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.replication.attached.Capability;
import dev.millrace.engine.replication.attached.Feeder;
import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.replication.attached.ReplicaOptions;
import dev.millrace.engine.replication.attached.ReplicaSender;
import dev.millrace.engine.replication.attached.Replicas;
import dev.millrace.engine.replication.attached.ResyncAudit;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The master side of a full sync over two connections. The replica's first connection carries the
 * replication stream, while a second connection carries the base snapshot. The master thus need not
 * retain new writes while the snapshot is sent and loaded.
 *
 * <p>In Redis 8.0 (rdb channel), the master tells the replica the client ID of the first
 * connection. The replica sends that ID over the second connection, which pairs the two:
 *
 * <pre>
 *   first connection                       second connection
 *   PSYNC …          → +RDBCHANNELSYNC id
 *                                          REPLCONF rdb-channel 1 main-ch-client-id id → +OK
 *                                          PSYNC ? -1 → +FULLRESYNC history offset
 *   the stream from offset on              the base
 *   REPLCONF ACK     : online              closed by the replica
 * </pre>
 *
 * <p>In Valkey 8.0 (dual channel), the ID of the second connection pairs the two. The replica then
 * requests the stream with another PSYNC:
 *
 * <pre>
 *   first connection                       second connection
 *   PSYNC …          → +DUALCHANNELSYNC
 *                                          REPLCONF capa eof rdb-only 1 rdb-channel 1 → +OK
 *                                          SYNC → $ENDOFF:offset history database id
 *   REPLCONF set-rdb-client-id id → +OK    the base
 *   PSYNC history offset+1 → +CONTINUE
 *   the stream from offset on
 *   REPLCONF ACK     : online              closed by the replica
 * </pre>
 *
 * <p>An RDB-only client ({@code REPLCONF rdb-only 1}, such as {@code redis-cli --rdb}) is handled
 * like an unpaired second connection.
 *
 * <p>Each connection has its own {@link ReplicaSender}. One sends only the snapshot. The other
 * sends the stream, starting at the snapshot's offset.
 *
 * <p>If the first connection is lost, a replica that has received the snapshot can continue with
 * PSYNC. If the second connection is lost, the replica retries. A replica that supports resuming
 * then gets the rest of the snapshot over a single connection.
 *
 * <p>Owned by: executor thread.
 */
final class RdbChannels {
  /**
   * Builds the reply that precedes the RDB, such as {@code +FULLRESYNC}, once the snapshot's offset
   * is known.
   */
  @FunctionalInterface
  interface Announcement {
    /** Sends nothing before the RDB, as legacy SYNC requires. */
    Announcement NONE = (offset, database) -> "";

    /** Returns the reply line, including its CRLF. */
    String line(long offset, int database);
  }

  private static final Logger LOG = LoggerFactory.getLogger(RdbChannels.class);

  private final Replicas replicas;
  private final Backlog backlog;
  private final Clients clients;
  private final Feeder feeder;
  private final FullSyncs fullSyncs;
  private final BaseResumptions resumptions;
  private final ResyncAudit audit;
  private final RequestRing ring;

  RdbChannels(
      Replicas replicas,
      Backlog backlog,
      Clients clients,
      Feeder feeder,
      FullSyncs fullSyncs,
      BaseResumptions resumptions,
      ResyncAudit audit,
      RequestRing ring) {
    this.replicas = replicas;
    this.backlog = backlog;
    this.clients = clients;
    this.feeder = feeder;
    this.fullSyncs = fullSyncs;
    this.resumptions = resumptions;
    this.audit = audit;
    this.ring = ring;
  }

  /** Asks a replica to request the base over a second connection. */
  void offerChannel(Replica main, ReplicaSender sender) {
    main.enter(Replica.State.WAIT_CHANNEL);
    sender.sendLine("+RDBCHANNELSYNC " + main.client().id() + "\r\n");
  }

  /** Pairs an RDB connection with the main connection that has this client ID. */
  void pairByMainId(Replica channel, long mainClientId) {
    Client client = clients.byId(mainClientId);
    if (client == null
        || !(client.replica() instanceof Replica main)
        || main.state() != Replica.State.WAIT_CHANNEL
        || main.channel() != null) {
      throw new CommandError("ERR Unrecognized RDB client id: " + mainClientId);
    }
    channel.pairWith(main);
  }

  /** Pairs a Valkey replica's main connection with the RDB connection that has this client ID. */
  void pairByChannelId(Replica main, long channelClientId) {
    Client client = clients.byId(channelClientId);
    if (client == null
        || !(client.replica() instanceof Replica channel)
        || !replicas.channels().contains(channel)
        || channel.options().request() != ReplicaOptions.Request.DATASET_FOR_ANOTHER
        || channel.main() != null) {
      throw new CommandError("ERR Unrecognized RDB client id " + channelClientId);
    }
    channel.pairWith(main);
    linkToMain(channel);
    main.resync(channel.resync());
    channel.resync(null);
  }

  /**
   * Keeps a replica's RDB connection from timing out while the replica sends data on its main
   * connection.
   */
  private static void linkToMain(Replica channel) {
    Replica main = channel.main();
    ReplicaSender sender = channel.sender();
    if (main != null && sender != null) {
      sender.pairWith(main.client().connection());
    }
  }

  /** The listener for an RDB connection's sender. */
  ReplicaSender.Listener progressOf(Replica channel) {
    return new Progress(channel);
  }

  /**
   * Sends the base snapshot over the RDB connection. For Redis replicas, also starts the stream on
   * the main connection; Valkey replicas request the stream themselves.
   *
   * @param rest the remainder of an interrupted snapshot transfer; null to send a whole snapshot
   */
  void serve(
      Replica channel, ReplicaSender sender, Announcement announcement, @Nullable BaseFile rest) {
    replicas.attachChannel(channel);
    linkToMain(channel);
    if (!channel.options().request().hasStream()
        && channel.options().wantedPart() != ReplicaOptions.Part.ALL) {
      sendWithoutKeys(channel, sender, announcement);
      return;
    }
    channel.enter(Replica.State.WAIT_BASE);
    sender.keepalive().start();
    fullSyncs.request(new BaseRequest(channel, sender, announcement), rest);
  }

  /** Serves {@code redis-cli --functions-rdb}. The RDB is small and needs no snapshot. */
  private void sendWithoutKeys(Replica channel, ReplicaSender sender, Announcement announcement) {
    channel.enter(Replica.State.SEND_BASE);
    long offset = backlog.held().end();
    byte[] rdb =
        channel.options().wantedPart() == ReplicaOptions.Part.FUNCTIONS
            ? fullSyncs.functionsRdb(offset)
            : fullSyncs.emptyRdb(offset);
    sender.sendLine(announcement.line(offset, 0) + "$" + rdb.length + "\r\n");
    sender.bytes(rdb, () -> progressOf(channel).baseEnded(sender, true));
  }

  private final class BaseRequest implements FullSyncs.Waiter {
    private final Replica channel;
    private final ReplicaSender sender;
    private final Announcement announcement;

    BaseRequest(Replica channel, ReplicaSender sender, Announcement announcement) {
      this.channel = channel;
      this.sender = sender;
      this.announcement = announcement;
    }

    @Override
    public boolean mustKnowDatabase() {
      return channel.main() == null
          && channel.options().request() == ReplicaOptions.Request.DATASET_FOR_ANOTHER;
    }

    @Override
    public boolean isRdbOnly() {
      return channel.main() == null
          && channel.options().request() != ReplicaOptions.Request.DATASET_FOR_ANOTHER;
    }

    @Override
    public boolean needsCurrentBase() {
      Replica main = channel.main();
      return (main == null ? channel : main).needsCurrentBase();
    }

    @Override
    public void snapshotAt(long offset, int database) {
      sender.sendLine(announcement.line(offset, database));
      Replica main = channel.main();
      ReplicaSender stream = main == null ? null : main.sender();
      if (main == null || stream == null || stream.isClosed()) {
        return;
      }
      // Start the stream at the snapshot's offset. The caller has already protected the AOF from
      // deletion from that offset on (law L4).
      main.enter(Replica.State.SEND_BASE_AND_STREAM);
      feeder.add(stream);
      stream.start(backlog.openReader(offset), offset);
    }

    @Override
    public void ready(BaseFile base) {
      if (sender.isClosed()) {
        base.close();
        return;
      }
      channel.enter(Replica.State.sending(base));
      Replica main = channel.main();
      ResyncAudit.Entry resync = replica().resync();
      if (resync != null) {
        resync.recordBase(base);
      }
      BaseFile announced = resumptions.announce(replica(), sender, base);
      sender.sendBaseOnly(
          announced, main != null && main.options().readsValkeyFormat() ? main : channel);
    }

    @Override
    public boolean accepts(GrowingBase base) {
      // Each connection has its own handshake. The main one says what kind of server the replica
      // is.
      return !sender.isClosed()
          && channel.options().has(Capability.EOF)
          && replica().options().accepts(base)
          && (!channel.options().readsValkeyFormat() || channel.options().accepts(base));
    }

    @Override
    public void completed(long bytesToSend) {
      channel.enter(Replica.State.SEND_BASE);
      ResyncAudit.Entry resync = replica().resync();
      if (resync != null) {
        resync.recordBaseBytes(bytesToSend);
      }
    }

    private Replica replica() {
      return Objects.requireNonNullElse(channel.main(), channel);
    }

    @Override
    public void failed(String reason) {
      LOG.warn("full sync of replica {} failed: {}", channel.remoteAddress(), reason);
      ReplicaLinks.close(channel);
    }
  }

  private final class Progress implements ReplicaSender.Listener {
    private final Replica channel;

    Progress(Replica channel) {
      this.channel = channel;
    }

    @Override
    public void baseEnded(ReplicaSender sender, boolean sent) {
      ring.submit(() -> {
        if (!isRdbOnlyTransfer(channel)) {
          return;
        }
        if (sent) {
          resumptions.delivered(channel, sender.sentOffset());
        }
        ResyncAudit.Entry resync = channel.resync();
        if (resync != null && sent) {
          audit.sentDataset(resync);
        } else if (resync != null) {
          audit.lost(resync, sender.sentOffset());
        }
        // Leave a backup client's connection open after the RDB is sent. The client sends
        // keepalives while it is still reading. On a closed socket, a keepalive would trigger a TCP
        // reset, and the client would lose the end of the RDB.
        if (!sent || !channel.options().resumesBases()) {
          ReplicaLinks.close(channel);
        }
      });
    }

    @Override
    public void caughtUp(ReplicaSender sender) {}

    @Override
    public void failed(ReplicaSender sender, String reason) {
      ring.submit(() -> {
        ReplicaLinks.close(channel);
        Replica main = channel.main();
        if (main != null) {
          ReplicaLinks.close(main);
        }
      });
    }
  }

  /**
   * Whether the RDB is being sent to a client that wants no stream, such as {@code redis-cli
   * --rdb}. Such a client disconnects once it has the RDB, possibly before the sender reports
   * success. The disconnect must therefore not be recorded as a failure.
   */
  static boolean isRdbOnlyTransfer(Replica channel) {
    return channel.options().request() == ReplicaOptions.Request.DATASET_ONLY
        && channel.state() == Replica.State.SEND_BASE;
  }

  /**
   * Handles a closed RDB connection. If the base was not complete yet, closes the replica's main
   * connection too. Otherwise leaves it open, because only the replica knows whether it received
   * the whole RDB.
   */
  void disconnected(Replica channel) {
    Replica main = channel.main();
    if (main != null
        && (channel.state() == Replica.State.HANDSHAKE || channel.state().awaitsBase())) {
      ReplicaLinks.close(main);
    }
  }

  /**
   * Sends keepalives on the connections that wait for a base, and times out replicas that never
   * open their RDB connection. Called once a second.
   */
  void tick(long nowMillis, long timeoutMillis) {
    for (Replica channel : replicas.channels()) {
      ReplicaSender sender = channel.sender();
      if (sender != null) {
        sender.keepalive().send();
      }
    }
    for (Replica main : replicas.attached()) {
      if (main.state() == Replica.State.WAIT_CHANNEL
          && main.channel() == null
          && nowMillis - main.ackMillis() > timeoutMillis) {
        LOG.warn("timed out waiting for replica {} to request the dataset", main.remoteAddress());
        ReplicaLinks.close(main);
      }
    }
  }

  /** Closes all RDB connections. */
  void closeAll() {
    for (Replica channel : List.copyOf(replicas.channels())) {
      ReplicaSender sender = channel.sender();
      if (sender != null) {
        sender.close();
      }
      ReplicaLinks.close(channel);
    }
  }
}

package dev.millrace.engine.replication.resync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.append.JournalControl;
import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.backlog.Cooldown;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.persistence.lifecycle.AofDurability;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.persistence.stream.DatasetPosition;
import dev.millrace.engine.persistence.stream.StreamStore;
import dev.millrace.engine.pipeline.CommitOffset;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.replication.absent.Coverage;
import dev.millrace.engine.replication.attached.Capability;
import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.replication.attached.ReplicaFeeds;
import dev.millrace.engine.replication.attached.ReplicaSender;
import dev.millrace.engine.replication.attached.Replicas;
import dev.millrace.engine.replication.attached.ReplicationOptions;
import dev.millrace.engine.replication.attached.ResyncAudit;
import dev.millrace.engine.replication.attached.WriteWaits;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The master's side of replication: the stream's history and offset, and the links to replicas from
 * the moment they are attached. It keeps the links alive and counts acknowledgements; {@link
 * Resyncs} answers PSYNC and SYNC.
 *
 * <p>Owned by: executor thread.
 */
public final class ReplicaLinks implements Periodic {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaLinks.class);
  private static final long SECOND_MILLIS = 1000;

  private final Environment environment;
  private final Replicas replicas = new Replicas();
  private final ReplicationStream stream;
  private final ReplicaFeeds feeds;
  private final Clients clients;
  private final RequestRing ring;
  private final ReplicationOptions settings;
  private final AofDurability durability;
  private final LongSupplier clockMillis;
  private final WriteWaits waits;
  private final ResyncAudit audit;
  private final RdbChannels rdbChannels;
  private final CommandBoundaries boundaries;
  private final GapReaders gapReaders;
  private final SegmentRequests segmentRequests;
  private final Resyncs resyncs;
  private final ReplicaClaims claims;
  private final UnloadedBases unloadedBases;
  private final PromotableStockReplicas stockReplicas;

  private final DatasetPosition position;
  private volatile Consensus consensus = Consensus.NONE;

  private long lastPingMillis;
  private final Cooldown tickInterval = new Cooldown(SECOND_MILLIS);

  /** Creates the replication state, taking the replication IDs from {@code store}. */
  public ReplicaLinks(
      StreamStore store,
      ReplicaFeeds feeds,
      Clients clients,
      FullSyncs fullSyncs,
      RequestRing ring,
      AofDurability durability,
      ReplicationOptions settings,
      PromotableStockReplicas stockReplicas,
      LongSupplier clockMillis) {
    this.environment = ring.environment();
    this.clockMillis = clockMillis;
    this.stream = store.stream();
    this.feeds = feeds;
    this.position = store.position();
    this.clients = clients;
    this.ring = ring;
    this.settings = settings;
    this.durability = durability;
    this.stockReplicas = stockReplicas;
    this.unloadedBases = new UnloadedBases(replicas, stream::offset);
    this.gapReaders = new GapReaders(feeds.aof(), stream);
    this.claims =
        new ReplicaClaims(replicas, feeds.aof(), settings::graceMillis, unloadedBases, gapReaders);
    BaseResumptions resumptions =
        new BaseResumptions(
            feeds.aof(),
            fullSyncs::growingBase,
            position::history,
            unloadedBases,
            feeds.counters());
    this.waits = new WriteWaits(replicas, durability, clients);
    this.audit =
        new ResyncAudit(environment, end -> recordInLedger(new JournalControl.ResyncEnded(end)));
    this.rdbChannels =
        new RdbChannels(
            replicas,
            feeds.backlog(),
            clients,
            feeds.feeder(),
            fullSyncs,
            resumptions,
            audit,
            ring);
    this.boundaries = new CommandBoundaries(feeds.backlog(), feeds.threads(), ring);
    this.segmentRequests =
        new SegmentRequests(feeds, position::history, clients, settings, ring::submit);
    this.resyncs =
        new Resyncs(
            this,
            stream,
            feeds,
            fullSyncs,
            resumptions,
            rdbChannels,
            clients,
            boundaries,
            settings);
  }

  public PromotableStockReplicas stockReplicas() {
    return stockReplicas;
  }

  /** The AOF and its journal. */
  public CurrentAof aof() {
    return feeds.aof();
  }

  /** The AOF's segments; null if there are none. Any thread. */
  public @Nullable SegmentedLog segments() {
    return aof().current();
  }

  public Replicas replicas() {
    return replicas;
  }

  public ReplicationCounters counters() {
    return feeds.counters();
  }

  public ReplicationHistory history() {
    return position.history();
  }

  /** Changes the replication ID (DEBUG CHANGE-REPL-ID). */
  public void history(ReplicationHistory value) {
    position.history(value);
  }

  long nowMillis() {
    return clockMillis.getAsLong();
  }

  Clients clients() {
    return clients;
  }

  /** The replication offset now. */
  public long offset() {
    return stream.offset();
  }

  /** Asks the journal to fsync the stream up to the current offset. */
  public void requestFsync() {
    stream.control(new JournalControl.Fsync(null));
  }

  /**
   * Asks the journal thread to record a resync in the AOF's metadata ledger. Skipped while the disk
   * is full: a retrying replica would otherwise fill the journal's event ring and stall all
   * commands.
   */
  void recordInLedger(JournalControl entry) {
    if (!feeds.aof().state().isWaiting() && stream.hasControlRoom()) {
      stream.control(entry);
    }
  }

  /**
   * Sends REPLCONF GETACK to all replicas.
   *
   * @return the stream offset after the GETACK
   */
  public long requestAcks() {
    stream.getAck();
    feeds.feeder().wakeUp();
    return stream.offset();
  }

  public CommitOffset commit() {
    return feeds.commit();
  }

  /**
   * With synchronous replication, caps {@code end} at the commit offset; see {@link
   * CommitOffset#limit}. Any thread.
   */
  public long capAtCommit(long end) {
    return commit().limit(end);
  }

  /**
   * The replication offset after the last dataset change. PINGs and GETACKs that this server has
   * appended since then do not count.
   */
  public long changesEnd() {
    return stream.changesEnd();
  }

  /** An offset after which the stream holds no write, whether or not this server is a master. */
  public long writesEnd() {
    return stream.writesEnd();
  }

  /**
   * Sends replicas a PING with an argument. Returns false without sending if writes are paused or
   * the stream has no room.
   */
  public boolean ping(byte[] argument) {
    if (clients.pauses().holdsWrites() || !stream.hasRoom()) {
      return false;
    }
    stream.ping(argument);
    return true;
  }

  /**
   * Like {@link #ping}, for a change that must precede the next replies. Like a write that has run
   * already, it is appended also if the stream has no room.
   */
  public void pingNow(byte[] argument) {
    stream.ping(argument);
  }

  /** The consensus plugin, or {@link Consensus#NONE}. Any thread. */
  public Consensus consensus() {
    return consensus;
  }

  /** Sets the consensus plugin. Only while the server starts. */
  public void consensus(Consensus plugin) {
    consensus = plugin;
  }

  /**
   * Whether more may be appended to the stream. False while its consumers are too far behind (law
   * L7).
   */
  public boolean hasRoom() {
    return stream.hasRoom();
  }

  /**
   * The offset that a restart would recover from the local AOF; -1 if a restart would load no AOF.
   */
  public long durableOffset() {
    return durability.durableOffset();
  }

  /** See {@link AofDurability#hasStored}. */
  public boolean hasStored(long offset) {
    return durability.hasStored(offset);
  }

  /** The offset range held in the backlog. */
  public OffsetRange backlogRange() {
    return feeds.backlog().held();
  }

  public long fullSyncCount() {
    return resyncs.fullSyncCount();
  }

  public long partialOkCount() {
    return resyncs.partialOkCount();
  }

  public long partialErrorCount() {
    return resyncs.partialErrorCount();
  }

  /** The last resync decisions. */
  public ResyncAudit audit() {
    return audit;
  }

  /** Resets the counters, for CONFIG RESETSTAT. */
  public void resetStatistics() {
    resyncs.resetStatistics();
    feeds.counters().reset();
  }

  /** What this replica lacks for its master's other replicas; see {@link Coverage#of}. */
  public Coverage coverage(boolean keepsHistory) {
    return replicas.inherited().coverage(resyncs.sources(), keepsHistory);
  }

  /** Called when this server has become the master, and with that answers for all replicas. */
  public void promoted() {
    replicas.inherited().takeOver(history(), offset(), clockMillis.getAsLong());
  }

  /**
   * As {@code MILLRACE FORGET}, for a node that has left its cluster or group. If it is still
   * connected, it is not listed when it disconnects.
   *
   * @param address as {@code host:port}
   */
  public void forgetNode(String address) {
    replicas.forgetNode(address, clockMillis.getAsLong());
  }

  /** The readers that wait for a part of the stream that this replica has yet to fetch. */
  public GapReaders gapReaders() {
    return gapReaders;
  }

  /** Serves the replicas that fetch older segments. */
  public SegmentRequests segmentRequests() {
    return segmentRequests;
  }

  /** Tracks which parts of the AOF are retained for replicas. */
  public ReplicaClaims claims() {
    return claims;
  }

  /** Answers PSYNC and SYNC. */
  public Resyncs resyncs() {
    return resyncs;
  }

  /** REPLCONF main-ch-client-id: an RDB connection identifies its main connection. */
  public void pairByMainId(Replica channel, long mainClientId) {
    rdbChannels.pairByMainId(channel, mainClientId);
  }

  /** REPLCONF set-rdb-client-id: a main connection identifies its RDB connection. */
  public void pairByChannelId(Replica main, long channelClientId) {
    rdbChannels.pairByChannelId(main, channelClientId);
  }

  /** Registers a replica as attached, and returns its sender, which is not started yet. */
  ReplicaSender attach(Replica replica, Connection connection, long nowMillis) {
    ReplicaSender sender =
        feeds.senderTo(
            connection,
            feeds.compressionFor(replica, settings),
            new Progress(replica),
            consensus.waitsFor(replica));
    if (replica.isServer() && !replica.options().has(Capability.DELAYED)) {
      sender.precedeReplies();
    }
    replica.sender(sender);
    replica.client().replyMode(Client.ReplyMode.STREAM);
    replica.resetTimeout(nowMillis);
    replica.follows(history().id());
    replicas.attach(replica);
    return sender;
  }

  private final class Progress implements ReplicaSender.Listener {
    private final Replica replica;

    Progress(Replica replica) {
      this.replica = replica;
    }

    @Override
    public void baseEnded(ReplicaSender sender, boolean sent) {
      if (sent) {
        ring.submit(() -> {
          replica.enter(Replica.State.ONLINE);
          ResyncAudit.Entry resync = replica.resync();
          if (resync != null && replica.options().wantsOnlyBase()) {
            audit.sentDataset(resync);
          }
        });
      }
    }

    @Override
    public void caughtUp(ReplicaSender sender) {
      LOG.info(
          "replica {} is served from the in-memory backlog from offset {}",
          replica.remoteAddress(),
          sender.sentOffset());
      if (!replica.options().acknowledges()) {
        // This replica sends no ACKs, so treat everything sent as received.
        long offset = sender.sentOffset();
        ring.submit(() -> reached(replica, offset));
      }
    }

    @Override
    public void failed(ReplicaSender sender, String reason) {
      ring.submit(() -> close(replica));
    }
  }

  /** Disconnects all replicas, so that they reconnect and resync against the new state. */
  public void closeReplicas() {
    List.copyOf(replicas.attached()).forEach(ReplicaLinks::abort);
    segmentRequests.closeAll();
    rdbChannels.closeAll();
    boundaries.closeAll();
    gapReaders.closeAll();
  }

  /** Like {@link #closeReplicas}, but the replicas are first sent the rest of the stream. */
  public void finishReplicas() {
    stream.publish();
    for (Replica replica : List.copyOf(replicas.attached())) {
      ReplicaSender sender = replica.sender();
      if (sender == null) {
        close(replica);
      } else if (replica.sentOffset() == Long.MAX_VALUE) {
        // Its full sync has not begun.
        sender.close();
        close(replica);
      } else {
        sender.finishAt(stream.offset());
      }
    }
    feeds.feeder().wakeUp();
    segmentRequests.closeAll();
    rdbChannels.closeAll();
    boundaries.closeAll();
    gapReaders.closeAll();
  }

  private static void abort(Replica replica) {
    ReplicaSender sender = replica.sender();
    if (sender != null) {
      sender.close();
    }
    close(replica);
  }

  static void close(Replica replica) {
    Connection connection = replica.client().connection();
    if (connection != null) {
      connection.close();
    }
  }

  private void reached(Replica replica, long offset) {
    ResyncAudit.Entry resync = replica.resync();
    if (resync != null && replica.state() == Replica.State.ONLINE) {
      audit.reached(resync, offset);
    }
  }

  /**
   * Handles REPLCONF ACK.
   *
   * @param durableOffset the replica's fsynced offset; -1 if not reported
   */
  public void acknowledged(Replica replica, long offset, long durableOffset, long nowMillis) {
    boolean isFirst = !replica.isPositionKnown();
    replica.acknowledged(offset, durableOffset, nowMillis);
    if (replica.state() == Replica.State.SEND_BASE_AND_STREAM) {
      // A replica acknowledges only data that it has applied, so it must have loaded the snapshot.
      replica.enter(Replica.State.ONLINE);
    }
    if (isFirst) {
      unloadedBases.loaded(replica, offset);
      // This is the replica's first ACK, so protect the AOF data that it needs right away. Later
      // ACKs only release data, so the periodic retention update is soon enough for them.
      claims.update(nowMillis);
    }
    reached(replica, offset);
    waits.answer();
    consensus.acknowledged();
  }

  /** The clients blocked in WAIT or WAITAOF. */
  public WriteWaits waits() {
    return waits;
  }

  /**
   * Handles a client disconnect. For a replica, stops its transfer and releases the AOF files that
   * the transfer held.
   */
  public void disconnected(Client client) {
    long nowMillis = clockMillis.getAsLong();
    stockReplicas.disconnected(client, nowMillis);
    if (client.replica() instanceof Replica replica) {
      ReplicaSender sender = replica.sender();
      if (sender != null) {
        feeds.feeder().remove(sender);
      }
      ResyncAudit.Entry resync = replica.resync();
      if (resync != null && !RdbChannels.isRdbOnlyTransfer(replica)) {
        audit.lost(resync, sender == null ? 0 : sender.sentOffset());
      }
      gapReaders.disconnected(replica);
      replicas.detach(replica, stream.offset(), nowMillis);
      claims.update(nowMillis);
      rdbChannels.disconnected(replica);
    }
  }

  /**
   * Requests replica ACKs if a client has just entered WAIT or WAITAOF. Call between commands,
   * outside a transaction.
   */
  public void endOfRound() {
    waits.logMayHaveAdvanced();
    if (waits.takeAckRequest() && !replicas.isEmpty()) {
      long _ = requestAcks();
    }
  }

  @Override
  public void tick(long nowMillis) {
    gapReaders.answerDue();
    if (!tickInterval.wasStarted()) {
      lastPingMillis = nowMillis;
    }
    if (!tickInterval.restartIfOver(nowMillis)) {
      return;
    }
    boundaries.sendKeepalives();
    gapReaders.sendKeepalives();
    rdbChannels.tick(nowMillis, settings.timeoutSeconds() * SECOND_MILLIS);
    if (!replicas.isEmpty() || !replicas.absent().all().isEmpty()) {
      stockReplicas.tick(nowMillis);
    }
    if (replicas.isEmpty()) {
      lastPingMillis = nowMillis;
      return;
    }
    // Use the elapsed time instead of a deadline, because the PING period may change.
    long silentMillis = nowMillis - lastPingMillis;
    if (silentMillis >= settings.pingPeriodSeconds() * SECOND_MILLIS
        && !clients.pauses().holdsWrites()) {
      lastPingMillis = nowMillis;
      stream.ping();
    }
    for (Replica replica : List.copyOf(replicas.attached())) {
      replica.refreshTimeout(nowMillis);
      ReplicaSender sender = replica.sender();
      if (sender != null) {
        sender.failIfTrimmed();
        sender.closeIfOverdue();
        sender.keepalive().send();
      }
      if (replica.state() == Replica.State.ONLINE && isSilent(replica, nowMillis)) {
        LOG.warn("Disconnecting timedout replica: {}", replica.remoteAddress());
        close(replica);
      } else if (replica.replaysOldWrites()
          && stockReplicas.mustDisconnect(replica, resyncs.reconnectOf(replica), nowMillis)) {
        abort(replica);
      }
    }
  }

  private boolean isSilent(Replica replica, long nowMillis) {
    return replica.options().acknowledges()
        && nowMillis - replica.ackMillis() > settings.timeoutSeconds() * SECOND_MILLIS;
  }
}

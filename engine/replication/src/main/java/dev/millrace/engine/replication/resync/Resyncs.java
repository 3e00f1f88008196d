package dev.millrace.engine.replication.resync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.append.JournalControl;
import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.aof.resync.BaseFirstTerms;
import dev.millrace.aof.resync.ResyncDecision;
import dev.millrace.aof.resync.ResyncPolicy;
import dev.millrace.aof.resync.ResyncRequest;
import dev.millrace.aof.resync.ResyncSources;
import dev.millrace.aof.transfer.BaseFile;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.replication.attached.Capability;
import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.replication.attached.ReplicaFeeds;
import dev.millrace.engine.replication.attached.ReplicaOptions;
import dev.millrace.engine.replication.attached.ReplicaSender;
import dev.millrace.engine.replication.attached.ReplicationOptions;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers PSYNC and SYNC. A partial resync is served from the backlog or the AOF, and a full sync
 * over one or two connections. {@link ResyncPolicy} makes the decision. This class supplies the
 * policy's inputs, records and counts the decision, and starts the replica's sender.
 *
 * <p>Owned by: executor thread.
 */
public final class Resyncs {
  private static final Logger LOG = LoggerFactory.getLogger(Resyncs.class);
  private static final String INCOMPLETE =
      "Can't serve a full sync, because skip-unsupported-types has left out data. Sync from the"
          + " master first";

  /**
   * A PSYNC request. {@code requestedId} is the requested replication ID or "?", and {@code start}
   * is the first offset that the replica wants.
   */
  private record Psync(Replica replica, Connection connection, String requestedId, long start) {
    @Nullable ReplicationId id() {
      return ReplicationId.tryParse(requestedId);
    }
  }

  private final ReplicaLinks master;
  private final ReplicationStream stream;
  private final ReplicaFeeds feeds;
  private final FullSyncs fullSyncs;
  private final LongReplayNotice longReplays;
  private final BaseResumptions resumptions;
  private final RdbChannels rdbChannels;
  private final Clients clients;
  private final ReplicationOptions settings;
  private final CommandBoundaries boundaries;

  private long fullSyncCount;
  private long partialOkCount;
  private long partialErrorCount;

  Resyncs(
      ReplicaLinks master,
      ReplicationStream stream,
      ReplicaFeeds feeds,
      FullSyncs fullSyncs,
      BaseResumptions resumptions,
      RdbChannels rdbChannels,
      Clients clients,
      CommandBoundaries boundaries,
      ReplicationOptions settings) {
    this.master = master;
    this.stream = stream;
    this.feeds = feeds;
    this.fullSyncs = fullSyncs;
    this.longReplays = new LongReplayNotice(fullSyncs.snapshots());
    this.resumptions = resumptions;
    this.rdbChannels = rdbChannels;
    this.clients = clients;
    this.settings = settings;
    this.boundaries = boundaries;
  }

  long fullSyncCount() {
    return fullSyncCount;
  }

  long partialOkCount() {
    return partialOkCount;
  }

  long partialErrorCount() {
    return partialErrorCount;
  }

  void resetStatistics() {
    fullSyncCount = 0;
    partialOkCount = 0;
    partialErrorCount = 0;
  }

  /**
   * Handles PSYNC. {@code requestedId} is a replication ID or "?", and {@code firstByte} counts
   * from 1.
   *
   * @param hasAllData whether this server's bases can stand for its stream
   */
  public void psync(
      Client client, String requestedId, long firstByte, boolean hasAllData, long nowMillis) {
    Connection connection = begin(client);
    stream.publish();
    Replica replica = master.replicas().of(client);
    if (isWaiting(replica)) {
      // As in Redis, a repeated request is ignored.
      return;
    }
    if (replica.main() != null || !replica.options().request().hasStream()) {
      serveRdb(
          replica,
          connection,
          (offset, database) -> "+FULLRESYNC " + master.history().id() + " " + offset + "\r\n",
          nowMillis);
      return;
    }
    if (!hasAllData) {
      replica.options().baseFirst(null);
    }
    Psync psync = new Psync(replica, connection, requestedId, firstByte - 1);
    ReplicationId id = psync.id();
    if (id == null
        || !replica.options().has(Capability.PSYNC2)
        || psync.start() > master.history().validUpTo(id)) {
      answer(psync, true);
      return;
    }
    if (isWorthWaiting(psync)) {
      master.gapReaders().await(replica, connection, psync.start(), () -> checkAndAnswer(psync));
    } else {
      checkAndAnswer(psync);
    }
  }

  private boolean isWorthWaiting(Psync psync) {
    return master.gapReaders().isAwaited(psync.start())
        && ResyncPolicy.decide(
                    new ResyncRequest("", psync.id(), psync.start(), true, expectedSources()))
                .outcome()
            != ResyncDecision.Outcome.FULL;
  }

  private boolean isWaiting(Replica replica) {
    return boundaries.isWaiting(replica) || master.gapReaders().isWaiting(replica);
  }

  private void checkAndAnswer(Psync psync) {
    Client client = psync.replica().client();
    boundaries.check(
        psync.replica(),
        psync.connection(),
        psync.start(),
        feeds.aof(),
        betweenCommands -> {
          if (clients.byId(client.id()) == client) {
            stream.publish();
            answer(psync, betweenCommands);
            // The client's turn may be over, so nothing else would flush a reply.
            clients.wrote(client);
          }
        });
  }

  private void answer(Psync psync, boolean betweenCommands) {
    Replica replica = psync.replica();
    ResyncRequest request = request(psync.connection(), psync.id(), psync.start(), betweenCommands);
    BaseFirstTerms terms = replica.options().baseFirst();
    ResyncDecision decision =
        terms == null || !replica.options().wantsWholeDataset()
            ? master.stockReplicas().decide(replica, request, master.nowMillis())
            : ResyncPolicy.decideBaseFirst(request, terms, fullSyncs.basesAfter(psync.start()));
    if (replica.options().wantsOnlyBase() && !decision.isBaseFirst()) {
      replica.client().reply().simple(BaseFirstTerms.DECLINED.substring(1));
      return;
    }
    // Recognize a returning replica by the replication ID and offset in its PSYNC. This does not
    // work in a dual-channel sync, where those values come from the new snapshot.
    ReplicationId followed = replica.channel() == null ? psync.id() : null;
    master.replicas().reconnected(replica, followed, psync.start(), master.nowMillis());
    if (decision.outcome() == ResyncDecision.Outcome.FULL) {
      startFullSync(psync, decision);
    } else if (decision.isBaseFirst()) {
      sendBaseFirst(psync, decision);
    } else {
      resume(psync, decision);
    }
  }

  private void startFullSync(Psync psync, ResyncDecision decision) {
    Replica replica = psync.replica();
    replica.gapStart(BaseFirstTerms.NO_GAP);
    if (!psync.requestedId().equals("?")) {
      partialErrorCount++;
    }
    if (fullSyncs.lacksSkippedData() && replica.isStock()) {
      // Only Millrace reports what a base lacks. After any other error code, Redis would try SYNC.
      LOG.warn("Refusing replica {}: {}", replica.remoteAddress(), INCOMPLETE);
      replica.client().reply().error("NOMASTERLINK " + INCOMPLETE);
      return;
    }
    replica.needsCurrentBase(master.stockReplicas().includes(replica, master.nowMillis()));
    if (usesValkeyDualChannel(replica)) {
      // Do not record the resync yet. It is recorded when the replica requests the RDB over its
      // second connection.
      replica.pendingFullSync(decision);
      replica.client().reply().simple("DUALCHANNELSYNC");
      return;
    }
    BaseResumptions.Result answer = resumptions.decide(replica, decision, sources());
    recordDecision(replica, answer.decision());
    ReplicaSender sender = master.attach(replica, psync.connection(), master.nowMillis());
    if (answer.rest() != null) {
      // Resume the interrupted RDB transfer on this connection. A dual-channel sync would gain
      // nothing: it spares the master from retaining new writes during the transfer, but the AOF
      // retains them anyway.
      fullSync(replica, sender, true, answer.rest());
    } else if (replica.options().request() == ReplicaOptions.Request.STREAM_ONLY) {
      streamOnly(replica, sender, master.nowMillis());
    } else if (replica.options().has(Capability.RDB_CHANNEL_REPL) && settings.rdbChannel()) {
      fullSyncCount++;
      rdbChannels.offerChannel(replica, sender);
    } else {
      fullSync(replica, sender, true, null);
    }
  }

  /** Sends a base and the stream after it. The replica then fetches what it has missed. */
  private void sendBaseFirst(Psync psync, ResyncDecision decision) {
    Replica replica = psync.replica();
    BaseFile held = resumptions.resumedAfter(psync.start(), replica, decision, sources());
    if (held == null && decision.rule() == ResyncDecision.Rule.BASE_FIRST) {
      held = fullSyncs.pinNewest();
    }
    if (!replica.options().wantsOnlyBase()) {
      // Such a replica comes back for the stream, and counts then.
      partialOkCount++;
    }
    recordDecision(replica, decision);
    replica.returnsFrom(psync.start());
    ReplicaSender sender = master.attach(replica, psync.connection(), master.nowMillis());
    master.claims().update(master.nowMillis());
    new BaseRecipient.Returning(replica, sender, psync.start(), feeds, resumptions, master::history)
        .request(fullSyncs, held);
  }

  private void resume(Psync psync, ResyncDecision decision) {
    Replica replica = psync.replica();
    long start = psync.start();
    ReplicaSender sender = master.attach(replica, psync.connection(), master.nowMillis());
    fullSyncs.ensureLog();
    sender.sendLine(
        replica.options().has(Capability.PSYNC2)
            ? "+CONTINUE " + master.history().id() + "\r\n"
            : "+CONTINUE\r\n");
    if (replica.channel() == null) {
      recordDecision(replica, decision);
      if (decision.outcome() == ResyncDecision.Outcome.FROM_LOG) {
        longReplays.resumed(replica, stream.offset() - start);
      }
      partialOkCount++;
      replica.enter(Replica.State.ONLINE);
      master.acknowledged(replica, start, -1, master.nowMillis());
    } else {
      // Not a real partial resync: this PSYNC belongs to a dual-channel full sync.
      replica.enter(Replica.State.SEND_BASE_AND_STREAM);
    }
    feeds.feeder().add(sender);
    boolean isInMemory = decision.outcome() == ResyncDecision.Outcome.FROM_BACKLOG;
    sender.start(isInMemory ? feeds.backlog().openReader(start) : null, start);
  }

  private boolean usesValkeyDualChannel(Replica replica) {
    return replica.options().has(Capability.DUAL_CHANNEL)
        && !replica.options().has(Capability.RDB_CHANNEL_REPL)
        && replica.options().request() == ReplicaOptions.Request.DATASET_AND_STREAM
        && replica.channel() == null
        && settings.rdbChannel()
        && fullSyncs.mayTakeBase();
  }

  /** Instead of a full sync, sends an empty RDB and the stream from the current offset. */
  private void streamOnly(Replica replica, ReplicaSender sender, long nowMillis) {
    LOG.info(
        "skipping the dataset transfer to replica {}, as it requested", replica.remoteAddress());
    fullSyncs.ensureLog();
    if (!stream.isFollowing()) {
      // Force a SELECT, because the replica does not know the current database.
      stream.forgetSelected();
    }
    long offset = stream.offset();
    byte[] emptyRdb = fullSyncs.emptyRdb(offset);
    sender.sendLine(
        "+FULLRESYNC " + master.history().id() + " " + offset + "\r\n$" + emptyRdb.length + "\r\n");
    sender.bytes(emptyRdb);
    replica.enter(Replica.State.ONLINE);
    master.acknowledged(replica, offset, -1, nowMillis);
    feeds.feeder().add(sender);
    sender.start(feeds.backlog().openReader(offset), offset);
  }

  /** Handles legacy SYNC: a full sync without the +FULLRESYNC line. */
  public void sync(Client client, long nowMillis) {
    Connection connection = begin(client);
    Replica replica = master.replicas().of(client);
    if (isWaiting(replica)) {
      return;
    }
    stream.publish();
    if (replica.main() == null
        && replica.options().request() == ReplicaOptions.Request.DATASET_FOR_ANOTHER) {
      serveRdb(
          replica,
          connection,
          (offset, database) ->
              "$ENDOFF:%d %s %d %d\r\n"
                  .formatted(offset, master.history().id(), database, client.id()),
          nowMillis);
      return;
    }
    if (replica.main() != null || !replica.options().request().hasStream()) {
      serveRdb(replica, connection, RdbChannels.Announcement.NONE, nowMillis);
      return;
    }
    replica.options().neverAcknowledges();
    master.replicas().reconnected(replica, null, -1, nowMillis);
    recordDecision(replica, firstSync(connection));
    fullSync(replica, master.attach(replica, connection, nowMillis), false, null);
  }

  private void serveRdb(
      Replica channel,
      Connection connection,
      RdbChannels.Announcement announcement,
      long nowMillis) {
    BaseFile rest = null;
    if (channel.main() == null) {
      BaseResumptions.Result answer =
          resumptions.decide(channel, takeOverFromMain(channel, connection), sources());
      rest = answer.rest();
      countUnlessResumed(rest);
      recordDecision(channel, answer.decision());
    }
    ReplicaSender sender =
        feeds.senderTo(
            connection,
            feeds.compressionFor(channel, settings),
            rdbChannels.progressOf(channel),
            /* isSynchronous= */ false);
    channel.sender(sender);
    channel.resetTimeout(nowMillis);
    channel.client().replyMode(Client.ReplyMode.STREAM);
    rdbChannels.serve(channel, sender, announcement, rest);
  }

  /**
   * Gives a second connection what its first one has negotiated, and returns the reason for the
   * sync. Valkey pairs them only once the base is on its way, so the first is found by its address.
   */
  private ResyncDecision takeOverFromMain(Replica channel, Connection connection) {
    ResyncDecision decision = firstSync(connection);
    for (Client client : clients.all()) {
      if (client.replica() instanceof Replica main
          && main.pendingFullSync() != null
          && main.isSameServerAs(channel)) {
        decision = main.pendingFullSync();
        main.pendingFullSync(null);
        channel.options().takeVersionOf(main.options());
        channel.needsCurrentBase(main.needsCurrentBase());
        break;
      }
    }
    return decision;
  }

  private ResyncDecision firstSync(Connection connection) {
    return ResyncPolicy.decide(request(connection, null, -1, true));
  }

  private ResyncRequest request(
      Connection connection, @Nullable ReplicationId id, long start, boolean betweenCommands) {
    return new ResyncRequest(connection.remoteAddress(), id, start, betweenCommands, sources());
  }

  /**
   * The memory that the dataset takes, if a connected replica at this offset should reconnect for
   * the base; otherwise -1. It must not if that could cost it a full sync, or clients their writes.
   */
  public long datasetBytesIfBaseFirst(BaseFirstTerms terms, long offset) {
    ResyncRequest request = new ResyncRequest("", master.history().id(), offset, true, sources());
    return settings.maxGapPercent() == 0
            && !settings.writesNeedReplicas()
            && ResyncPolicy.decideBaseFirst(request, terms, fullSyncs.basesAfter(offset))
                .isBaseFirst()
        ? fullSyncs.snapshots().datasetBytes()
        : -1;
  }

  /** The request that a connected replica would make if it reconnected now. */
  ResyncRequest reconnectOf(Replica replica) {
    return new ResyncRequest(
        replica.remoteAddress(), master.history().id(), replica.ackOffset(), true, sources());
  }

  /** The sources currently available for a resync. */
  public ResyncSources sources() {
    SegmentedLog log = feeds.aof().isRunning() ? feeds.aof().require() : null;
    return new ResyncSources(
        master.history(),
        stream.offset(),
        feeds.backlog().held(),
        log == null ? null : log.held(),
        log == null ? 0 : log.retention().beganAt(),
        log == null ? RetentionLimit.SIZE : log.retention().lastLimit(),
        fullSyncs.datasetBytes(),
        settings.maxGapPercent());
  }

  /** The sources once this replica has fetched what it is {@link GapReaders expected} to. */
  public ResyncSources expectedSources() {
    return sources().withLogFrom(master.gapReaders().expectedFrom());
  }

  private Connection begin(Client client) {
    Connection connection = client.connection();
    if (connection == null || (client.replica() != null && isAttached(client))) {
      throw new CommandError("ERR this connection is already receiving the replication stream");
    }
    if (client.reply().bytesPending() > 0) {
      throw new CommandError("ERR SYNC and PSYNC are invalid with pending output");
    }
    return connection;
  }

  private boolean isAttached(Client client) {
    return client.replica() instanceof Replica replica
        && replica.state() != Replica.State.HANDSHAKE;
  }

  private void countUnlessResumed(@Nullable BaseFile rest) {
    if (rest == null) {
      fullSyncCount++;
    }
  }

  private void fullSync(
      Replica replica, ReplicaSender sender, boolean announced, @Nullable BaseFile rest) {
    countUnlessResumed(rest);
    new BaseRecipient.Full(replica, sender, announced, feeds, resumptions, master::history)
        .request(fullSyncs, rest);
  }

  private void recordDecision(Replica replica, ResyncDecision unnamed) {
    ResyncDecision decision = unnamed.named(replica.name());
    LOG.info("{}", decision.explanation());
    replica.resync(master.audit().decided(decision, stream.offset()));
    master.recordInLedger(new JournalControl.ResyncDecided(decision));
  }
}

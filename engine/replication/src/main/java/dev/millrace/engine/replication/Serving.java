package dev.millrace.engine.replication;

import dev.millrace.aof.resync.ResyncEntry;
import dev.millrace.aof.transfer.TransferThreads;
import dev.millrace.backlog.Pace;
import dev.millrace.engine.admin.BackgroundThread;
import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.admin.info.ReplicationInfo;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.config.SystemMemory;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.core.StreamPosition;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.persistence.stream.StreamStore;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.ReplyOrder;
import dev.millrace.engine.pubsub.MessageRoute;
import dev.millrace.engine.replication.absent.ReplicaList;
import dev.millrace.engine.replication.absent.ReplicasFile;
import dev.millrace.engine.replication.absent.ReplicasOnDisk;
import dev.millrace.engine.replication.attached.Feeder;
import dev.millrace.engine.replication.attached.MinReplicas;
import dev.millrace.engine.replication.attached.ReplicaFeeds;
import dev.millrace.engine.replication.command.ApplyControl;
import dev.millrace.engine.replication.command.ForgetCommand;
import dev.millrace.engine.replication.command.MillraceCommand;
import dev.millrace.engine.replication.command.ReplicaListCommand;
import dev.millrace.engine.replication.command.ReplicationCommands;
import dev.millrace.engine.replication.forecast.AbsenceWatch;
import dev.millrace.engine.replication.forecast.LagWatch;
import dev.millrace.engine.replication.forecast.OutageWindow;
import dev.millrace.engine.replication.forecast.WriteHistoryFile;
import dev.millrace.engine.replication.resync.FullSyncs;
import dev.millrace.engine.replication.resync.MemorySyncs;
import dev.millrace.engine.replication.resync.PromotableStockReplicas;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import dev.millrace.engine.replication.role.Failover;
import dev.millrace.engine.replication.role.HandoverRule;
import dev.millrace.engine.replication.role.PromotedStandby;
import dev.millrace.engine.replication.role.Role;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The entry point of this package: the master side of replication.
 *
 * <p>Owned by: executor thread.
 */
public final class Serving implements AutoCloseable {
  private final Core core;
  private final Storage storage;
  private final TransferThreads transfers;
  private final FullSyncs fullSyncs;
  private final ReplicaLinks replication;
  private final FeederPacing feederPacing;
  // A dedicated thread for saving replica positions, so that a slow fsync cannot block commands'
  // background work.
  private final BackgroundThread saver;
  private final OutageWindow window;
  private final AbsenceWatch absences;
  private final LagWatch lags;
  private final ReplicaListCommand replicaList;
  private final MinReplicas minReplicas;
  private final PromotedStandby standby;

  /** Creates the master side. Call before the threads of {@code storage} start. */
  public Serving(Core core, Storage storage) {
    this.core = core;
    this.storage = storage;
    Config config = core.config();
    ReplicationSettings settings = config.replication;
    StreamStore store = storage.store();
    LongSupplier written = storage.lifeCycle()::sendableOffset;
    ReplyOrder order = storage.waits().replyGate().order();
    Feeder feeder = new Feeder(written, store::wakeJournal, order::advanced);
    order.recipients(feeder);
    Pace pace = store.addConsumer("feeder", feeder);
    feeder.pacedBy(pace);
    store
        .aof()
        .afterWrite(() -> {
          feeder.feed();
          order.advanced();
        });
    transfers =
        new TransferThreads(
            core.environment(),
            settings.replTransferMaxRate::value,
            settings.replTimeout::intValue);
    fullSyncs =
        new FullSyncs(
            storage.bases(),
            new MemorySyncs(
                storage.bases(),
                store.stream(),
                store.position(),
                transfers,
                SystemMemory.CURRENT::availableBytes),
            storage.snapshots(),
            store,
            storage.lifeCycle(),
            storage.baseRequests(),

            // A replica loads a smaller RDB in another way, for which it needs the length.
            bytes -> Loading.isVisibleToClients(config, bytes),
            core.dataset().keyspace.skipped());
    PromotableStockReplicas stockReplicas =
        new PromotableStockReplicas(config, core.clients(), store.stream(), this::ageMillisAtMost);
    replication =
        new ReplicaLinks(
            store,
            new ReplicaFeeds(
                store.backlog(), feeder, store.aof(), transfers, core.commit(), storage.bounds()),
            core.clients(),
            fullSyncs,
            core.requests(),
            storage.durability(),
            new ReplicationDirectives(settings, config.persistence),
            stockReplicas,
            core.clock());
    feederPacing = new FeederPacing(feeder, pace, store, written, replication, order);
    lags = new LagWatch(core.environment(), replication, settings);
    replicaList = new ReplicaListCommand(replication, lags);
    minReplicas = new MinReplicas(replication.replicas(), lags::lagMillis, settings);
    standby =
        new PromotedStandby(
            config,
            core.dataset().call,
            core.clients(),
            core.jobs(),
            core.requests()::submit,
            core.clock());
    saver = new BackgroundThread(core.jobs(), core.requests()::submit);
    window =
        new OutageWindow(
            replication,
            store.stream(),
            storage.writeTimes(),
            new WriteHistoryFile(config.persistence.logDirectory(), saver),
            core.clock());
    absences =
        new AbsenceWatch(
            replication,
            window,
            new ReplicasOnDisk(
                new ReplicasFile(config.persistence.logDirectory()),
                saver,
                core.clock(),
                core.clock()::wallMillis),
            () -> config.mode().hasDataset() && storage.durability().isAppendonlyOn(),
            settings.replBacklogSize::value);
  }

  /**
   * Restores replica state from earlier runs. Call once the AOF is open and before any thread
   * starts. Does I/O.
   *
   * @param resyncs the earlier resync decisions
   */
  public void restore(List<ResyncEntry> resyncs) {
    replication.audit().restore(resyncs);
    core.clock().refresh();
    absences.restore(core.clock().getAsLong());
    standby.restore();
  }

  /** Called once the dataset is loaded and replicas can be served. */
  public void loaded() {
    core.clock().refresh();
    core.dataset().call.datasetLoaded();
    absences.loaded(core.clock().getAsLong());
    standby.loaded();
    // So that the age of the first writes is known too.
    lags.tick(core.clock().getAsLong());
  }

  public ReplicaLinks replication() {
    return replication;
  }

  public MinReplicas minReplicas() {
    return minReplicas;
  }

  public PromotedStandby standby() {
    return standby;
  }

  /** Creates the FAILOVER state machine. */
  public Failover newFailover(Role role) {
    HandoverRule rule =
        new HandoverRule(lags::lagMillis, core.config().replication.replicaMaxStaleness::value);
    return new Failover(replication, role, core.clients(), core.clock(), rule, standby);
  }

  /** The job that finds a base snapshot for each replica that is waiting for a full sync. */
  public FullSyncs fullSyncs() {
    return fullSyncs;
  }

  /** The job that sets how promptly writes are sent to replicas. */
  public Periodic feederPacing() {
    return feederPacing;
  }

  /** The job that monitors lagging and disconnected replicas. */
  public Periodic replicaWatch(Role role) {
    return now -> {
      absences.tick(role, now);
      lags.tick(now);
      replicaList.tick(now);
      standby.save();
    };
  }

  /** Passes published messages to replicas. */
  public MessageRoute messages() {
    return new MessagesInStream(replication, standby);
  }

  /** The replicas that a shutdown waits for. */
  public ReplicasAtShutdown replicasAtEnd(Failover failover) {
    return new ReplicasAtShutdown(
        replication.replicas(),
        replication::offset,
        replication::consensus,
        failover::isInProgress);
  }

  /**
   * Creates PSYNC, REPLICAOF, WAIT, MILLRACE and related commands.
   *
   * @param delayed supplies the {@link ApplyControl} on a delayed replica, and null on any other
   *     server
   * @param self supplies {@link ReplicaList#ownAddress}
   */
  public CommandGroup commands(
      Role role,
      Failover failover,
      Supplier<@Nullable ApplyControl> delayed,
      Supplier<ReplicaOf> self) {
    return table ->
        table.addAll(
            new ReplicationCommands(
                replication,
                role,
                failover,
                standby,
                core.shutdown(),
                offset -> position(role, offset),
                call -> replicaList.run(call, self.get())),
            new MillraceCommand(
                replication,
                role,
                storage.digests(),
                storage.writeTimes(),
                window,
                core.clients(),
                delayed,
                new ForgetCommand(
                    replication.replicas().absent(), absences, replicaList, core.clients()),
                core.scripts().once()));
  }

  private long ageMillisAtMost(long offset) {
    return lags.position(offset).askedAgeMillis();
  }

  private StreamPosition position(Role role, long askedOffset) {
    // A master that is loading cannot vouch for its offset yet.
    return !role.isReplica() && !core.loading().isInProgress()
        ? lags.position(askedOffset)
        : role.age().position(replication.history().id(), replication.offset(), askedOffset);
  }

  /**
   * The Replication section of INFO.
   *
   * @param replicaFields writes the fields that only a replica has
   */
  public InfoSection infoSection(Role role, Failover failover, InfoSection.Fields replicaFields) {
    ReplicationFacts facts =
        new ReplicationFacts(
            replication,
            absences,
            lags,
            minReplicas,
            failover,
            role,
            out -> {
              replicaFields.write(out);
              if (!role.isReplica()) {
                standby.write(out);
              }
            },
            storage.writeTimes(),
            core.dataset());
    return new ReplicationInfo(facts, core.config().replication).section();
  }

  /** Stops the transfers and saves the replicas' positions. Call after the executor has stopped. */
  @Override
  public void close() {
    transfers.close();
    absences.close();
    saver.close();
    standby.close();
  }
}

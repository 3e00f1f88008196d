package dev.millrace.engine.replication;

import dev.millrace.backlog.Pace;
import dev.millrace.engine.admin.InfoSection;
import dev.millrace.engine.admin.ReplicationInfo;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.persistence.StreamStore;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.Slice;
import dev.millrace.engine.pubsub.MessageRoute;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The entry of this package: everything that serves replicas.
 *
 * <p>Owned by: executor thread.
 */
public final class MasterSide implements AutoCloseable {
  private final Core core;
  private final Storage storage;
  private final TransferThreads transfers;
  private final FullSyncs fullSyncs;
  private final Replication replication;
  private final FeederPacing feederPacing;

  /** Serves the stream of {@code storage}, which has not started yet. */
  public MasterSide(Core core, Storage storage) {
    this.core = core;
    this.storage = storage;
    ReplicationSettings settings = core.config().replication;
    StreamStore store = storage.store();
    Feeder feeder = new Feeder();
    Pace pace = store.addConsumer("feeder", feeder);
    feeder.pacedBy(pace);
    transfers =
        new TransferThreads(settings.replTransferMaxRate::value, settings.replTimeout::intValue);
    fullSyncs =
        new FullSyncs(
            storage.bases(),
            storage.snapshots(),
            store.log(),
            store.stream(),
            storage::startLogForReplicas,
            store.position()::mayTakeBase);
    replication =
        new Replication(
            store.stream(),
            new ReplicaFeeds(store.backlog(), feeder, store.log(), transfers),
            store.position(),
            core.clients(),
            fullSyncs,
            core.requests(),
            storage.keptLog(),
            new ReplicationDirectives(settings));
    feederPacing = new FeederPacing(pace, replication);
  }

  public Replication replication() {
    return replication;
  }

  /** Finds a base for each replica that waits for a full sync. */
  public Slice fullSyncs() {
    return fullSyncs;
  }

  /** The job that sets how promptly replicas are fed. */
  public Periodic feederPacing() {
    return feederPacing;
  }

  /** Passes published messages to replicas. */
  public MessageRoute messages() {
    return new MessagesInStream(replication);
  }

  /** The replicas that a shutdown waits for. */
  public ReplicasAtEnd replicasAtEnd() {
    return new ReplicasAtEnd(replication.replicas(), replication::offset);
  }

  /**
   * PSYNC, REPLICAOF, WAIT, MILLRACE and related commands.
   *
   * @param delayed gives the control of a delayed replica, or null while there is no delay
   */
  public CommandGroup commands(
      Role role, Failover failover, Supplier<@Nullable ApplyControl> delayed) {
    return table ->
        table.addAll(
            new ReplicationCommands(replication, role, failover),
            new MillraceCommand(
                replication,
                role,
                storage.digests(),
                core.clients(),
                delayed,
                core.scripts().once()));
  }

  /**
   * The Replication section of INFO.
   *
   * @param ofReplica writes the fields that only a replica has
   */
  public InfoSection infoSection(Role role, Failover failover, InfoSection.Fields ofReplica) {
    ReplicationFacts facts =
        new ReplicationFacts(
            replication, failover, storage.store().log(), role, ofReplica, core.clock());
    return new ReplicationInfo(facts, core.config().replication).section();
  }

  /** Ends the transfers. */
  @Override
  public void close() {
    transfers.close();
  }
}

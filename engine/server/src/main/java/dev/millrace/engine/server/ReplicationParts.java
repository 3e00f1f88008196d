package dev.millrace.engine.server;

import dev.millrace.engine.command.Clients;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.replication.Failover;
import dev.millrace.engine.replication.FullSyncs;
import dev.millrace.engine.replication.KeptLog;
import dev.millrace.engine.replication.ReplicaFeeds;
import dev.millrace.engine.replication.Replication;
import dev.millrace.engine.replication.ReplicationDirectives;
import dev.millrace.engine.replication.Role;
import dev.millrace.engine.replication.TransferThreads;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** A master's side of replication, from the stream and the log to the replicas. */
final class ReplicationParts implements AutoCloseable {
  final FullSyncs fullSyncs;
  final Replication replication;
  final Failover failover;
  private final TransferThreads transfers;

  /**
   * Parts for a stream that goes on as {@code startup} has found it; no thread runs yet.
   *
   * @param startLog begins a log for the sake of replicas, where there is none
   * @param position where the dataset stands; there by the first replica
   * @param role whether this server is a master; there by then too
   */
  ReplicationParts(
      Config config,
      Clients clients,
      LongSupplier clockMillis,
      RequestRing requests,
      StreamParts stream,
      SnapshotParts snapshots,
      Startup startup,
      Runnable startLog,
      KeptLog log,
      Supplier<DatasetPosition> position,
      Supplier<Role> role) {
    transfers =
        new TransferThreads(
            config.replication.replTransferMaxRate::value,
            config.replication.replTimeout::intValue);
    fullSyncs =
        new FullSyncs(
            snapshots.bases,
            snapshots.snapshots,
            stream.log,
            stream.stream,
            startLog,
            () -> position.get().mayTakeBase());
    replication =
        new Replication(
            stream.stream,
            new ReplicaFeeds(stream.backlog, stream.feeder, stream.log, transfers),
            startup.history(),
            clients,
            fullSyncs,
            requests,
            log,
            new ReplicationDirectives(config.replication));
    replication.remember(startup.resyncs());
    failover = new Failover(replication, role, clients, clockMillis);
  }

  @Override
  public void close() {
    transfers.close();
  }
}

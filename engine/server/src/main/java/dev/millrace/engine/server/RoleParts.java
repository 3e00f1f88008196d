package dev.millrace.engine.server;

import dev.millrace.engine.command.Clients;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.SystemMemory;
import dev.millrace.engine.part.ServerParts;
import dev.millrace.engine.persistence.Snapshots;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.replication.MasterLinkSettings;

/** This server's role, and what a change of it reaches: the link, the stream, the whole dataset. */
final class RoleParts {
  final ReplicaRole role;

  /**
   * Parts of a master, until it is told to follow one.
   *
   * @param datasets puts a master's dataset in the place of ours
   * @param changed told of each change of the role
   * @param fatal ends the server
   */
  RoleParts(
      Config config,
      ServerParts parts,
      Dataset dataset,
      Clients clients,
      RequestRing requests,
      Loading loading,
      ApplyParts applying,
      StreamParts stream,
      Snapshots snapshots,
      LogChanges logs,
      ReplicationParts replication,
      DatasetExchange datasets,
      MasterLinkSettings links,
      Runnable changed,
      Runnable fatal) {
    CopyTakeover takeover =
        new CopyTakeover(
            applying.link,
            loading,
            applying.reception,
            applying.position,
            datasets,
            logs.keeper,
            () -> snapshots.isRunning() || applying.delay.holdsLogYet(),
            stream.stream,
            replication.replication,
            dataset.clock);
    ExecutorCalls executor = new ExecutorCalls(requests);
    DatasetSwitch switching = new DatasetSwitch(executor, takeover, stream.log, fatal);
    Rollback rollback =
        new Rollback(
            config,
            parts,
            executor,
            new RollbackStart(
                config,
                logs.keeper,
                stream.log,
                replication.replication,
                applying.position,
                dataset.keyspace,
                takeover),
            takeover,
            switching,
            stream.log,
            applying.rollback,
            new SecondDatasetRoom(SystemMemory.HERE::availableBytes));
    LostMaster lostMaster = new LostMaster(clients, dataset.keyspace, dataset.clock);
    role =
        new ReplicaRole(
            config.replication,
            new StreamOwnership(
                stream.stream,
                replication.replication,
                applying.position,
                dataset,
                clients,
                logs.renewal),
            new LinkMaker(applying.master, links, replication.replication.counters()),
            applying.link,
            applying.reception,
            applying.position,
            loading,
            new FullCopies(
                config, executor, takeover, dataset.keyspace, stream.log, switching, lostMaster),
            lostMaster,
            new Rejoin(executor, replication.replication::history, rollback),
            executor,
            replication.failover,
            changed);
  }
}

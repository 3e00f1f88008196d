package dev.millrace.engine.persistence;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.core.DataAge;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.pipeline.RequestRing;
import java.util.function.LongSupplier;

/**
 * A fixture that adds {@link Snapshots} and {@link BaseRequests} to a {@link StreamOnDisk}. The
 * test thread acts as the executor.
 */
final class StorageParts {

  final RequestRing ring = new RequestRing(Environment.SYSTEM, 16);
  final Loading loading = new Loading();
  final ReplicaCondition condition = new ReplicaCondition(loading, new DataAge(() -> 0, () -> 10));
  final RdbHeaders headers;
  final Snapshots snapshots;
  final Bases bases;
  final BaseRequests requests;

  StorageParts(StreamOnDisk on, Dataset dataset, LongSupplier clockMillis) {
    Environment system = Environment.SYSTEM;
    DatasetPosition position = new DatasetPosition(system, on.stream, condition);
    position.history(StreamOnDisk.HISTORY);
    headers = new RdbHeaders(dataset.clock, dataset.keyspace, position);
    snapshots =
        new Snapshots(
            dataset.keyspace,
            dataset.effects::isSealed,
            ring,
            () -> SnapshotSettings.options(system, on.config.persistence, () -> 0));
    bases = new Bases(snapshots, on.keeper::mayBeginBase, on.stream::roll, headers::ofBase);
    LogPlaces places =
        new LogPlaces(system, on.config, new LogDirectories(system, on.config), position::history);
    requests =
        new BaseRequests(
            on.keeper,
            on.disk,
            new LogMaker(on.keeper, on.disk, places, snapshots, headers, ring::submit),
            bases,
            snapshots,
            new BaseRequests.DatasetFacts(position, condition, loading),
            () -> () -> DiskLogSettings.open(system, on.config),
            clockMillis);
  }
}

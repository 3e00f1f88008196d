package dev.millrace.engine.persistence.lifecycle;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.FileJobs;
import dev.millrace.engine.core.DataAge;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.persistence.files.LogDirectories;
import dev.millrace.engine.persistence.rdb.ForeignDumps;
import dev.millrace.engine.persistence.rdb.RdbHeaders;
import dev.millrace.engine.persistence.rdb.SnapshotSettings;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.persistence.stream.AofSettings;
import dev.millrace.engine.persistence.stream.DatasetPosition;
import dev.millrace.engine.pipeline.RequestRing;
import java.util.function.LongSupplier;

/**
 * A fixture that adds {@link Snapshots} and {@link BaseRequests} to a {@link StreamOnDisk}. The
 * test thread acts as the executor.
 */
public final class StorageParts {

  public final RequestRing ring = new RequestRing(Environment.SYSTEM, 16);
  final Loading loading = new Loading();
  public final ReplicaCondition condition =
      new ReplicaCondition(loading, new DataAge(() -> 0, () -> 10));
  public final ForeignDumps dumps;
  public final RdbHeaders headers;
  public final DatasetPosition position;
  public final Snapshots snapshots;
  public final Bases bases;
  public final BaseRequests requests;

  public StorageParts(StreamOnDisk store, Dataset dataset, LongSupplier clockMillis) {
    Environment system = Environment.SYSTEM;
    position = new DatasetPosition(system, store.stream, condition);
    position.history(StreamOnDisk.HISTORY);
    FileJobs jobs = new FileJobs(system);
    LogDirectories directories = new LogDirectories(system, store.config);
    dumps = new ForeignDumps(system, store.config, directories, () -> false);
    headers = new RdbHeaders(dataset.clock, dataset.keyspace, position, dumps, () -> true);
    snapshots =
        new Snapshots(
            dataset.keyspace,
            dataset.effects::isSealed,
            ring,
            jobs,
            () -> SnapshotSettings.options(system, store.config.persistence, () -> 0));
    bases =
        new Bases(snapshots, store.lifeCycle::mayBeginBase, store.stream::roll, headers::ofBase);
    LogLocations places = new LogLocations(system, store.config, directories, position::history);
    requests =
        new BaseRequests(
            store.lifeCycle,
            store.aof,
            new AofCreator(
                store.lifeCycle, store.aof, places, snapshots, headers, jobs, ring::submit),
            bases,
            snapshots,
            new BaseRequests.DatasetState(position, condition, loading),
            () -> () -> AofSettings.open(system, store.config),
            clockMillis);
  }

  public boolean canBeginBase() {
    return bases.canBegin();
  }
}

package dev.millrace.engine.replication;

import dev.millrace.aof.BaseInfo;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.retention.Pin;
import dev.millrace.engine.persistence.BaseRequests;
import dev.millrace.engine.persistence.Bases;
import dev.millrace.engine.persistence.DiskLog;
import dev.millrace.engine.persistence.LogKeeper;
import dev.millrace.engine.persistence.Snapshots;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.pipeline.Slice;
import dev.millrace.engine.replication.transfer.BaseFile;
import dev.millrace.engine.snapshot.SnapshotOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Chooses a base for each replica that needs a full sync: the newest base if nothing was written
 * since, the base in progress if little was, or else a new one. Loading the base thus gives a
 * replica the writes made before its request, and the stream supplies the later ones.
 *
 * <p>A full disk must not block full syncs, because that is when the data has to be moved. If a new
 * base does not fit, the snapshot is written to memory; if that fails too, the newest base is sent
 * with the whole stream after it.
 *
 * <p>Owned by: executor thread.
 */
public final class FullSyncs implements Slice {
  /** A replica that waits for a base. */
  interface Waiting {
    /**
     * Reports the offset of the base that the replica will get.
     *
     * @param database the database selected at that offset, or {@link Bases#UNKNOWN_DATABASE}
     */
    void cut(long offset, int database);

    /** Whether the replica needs a base whose selected database is known. */
    default boolean mustKnowDatabase() {
      return false;
    }

    /**
     * Whether the replica gets only the RDB, which must then contain all writes before its request.
     */
    default boolean getsNoStream() {
      return false;
    }

    /** The base is ready, and the AOF is pinned at its offset. */
    void ready(BaseFile base);

    /** No base could be produced. */
    void failed(String reason);
  }

  /**
   * A replica joins the base in progress if at most this many bytes were written since it started,
   * because it receives them right after the base. Otherwise it waits for the next base.
   */
  private static final long SHARED_DESPITE_BYTES = 1 << 20;

  /** A waiting replica and the replication offset at the time of its request. */
  private record Asked(Waiting waiting, long offset) {}

  /** Where the dataset for a full sync comes from, in order of preference. */
  private enum Source {
    NEW_BASE,
    MEMORY,
    OLD_BASE
  }

  private final Bases bases;
  private final MemorySyncs inMemory;
  private final Snapshots snapshots;
  private final DiskLog log;
  private final ReplicationStream stream;
  private final LogKeeper keeper;
  private final BaseRequests requests;
  private final BooleanSupplier mayTakeBase;
  private final List<Asked> queue = new ArrayList<>();

  /** The most preferred source that has not failed since the last successful one. */
  private Source source = Source.NEW_BASE;

  /**
   * Serves full syncs from the bases of {@code log}.
   *
   * @param mayTakeBase whether the dataset currently allows a base
   */
  FullSyncs(
      Bases bases,
      MemorySyncs inMemory,
      Snapshots snapshots,
      DiskLog log,
      ReplicationStream stream,
      LogKeeper keeper,
      BaseRequests requests,
      BooleanSupplier mayTakeBase) {
    this.bases = bases;
    this.inMemory = inMemory;
    this.snapshots = snapshots;
    this.log = log;
    this.stream = stream;
    this.keeper = keeper;
    this.requests = requests;
    this.mayTakeBase = mayTakeBase;
  }

  /** About how many bytes a full sync would send, for the resync decision; 0 when unknown. */
  public long datasetBytes() {
    return log.baseBytes();
  }

  private List<BaseInfo> bases() {
    return log.isRunning() ? log.require().bases() : List.of();
  }

  /** Starts an AOF if there is none, in case a replica falls behind the backlog. */
  void keepLog() {
    if (!log.isRunning()) {
      requests.startForReplicas();
    }
  }

  /** Whether bases of the dataset can be taken at the moment. */
  boolean mayTakeBase() {
    return mayTakeBase.getAsBoolean();
  }

  /** An empty RDB at an offset. */
  byte[] noKeys(long offset) {
    return bases.ofNoKeys(offset);
  }

  /** The RDB of the function libraries at an offset, without keys. */
  byte[] functions(long offset) {
    return bases.ofFunctions(offset);
  }

  /**
   * Requests a base. {@code waiting} is notified immediately or after a snapshot finishes.
   *
   * @param rest the remainder of a base that the replica is resuming; null if it needs a whole base
   */
  void request(Waiting waiting, @Nullable BaseFile rest) {
    if (rest == null) {
      queue.add(new Asked(waiting, stream.changesEnd()));
    } else {
      waiting.cut(rest.offset(), bases.databaseAt(rest.offset()));
      waiting.ready(rest);
    }
  }

  @Override
  public boolean run(long nowMillis) {
    if (queue.isEmpty() || (snapshots.isRunning() && !bases.isTaking())) {
      return false;
    }
    if (!log.isRunning()) {
      keepLog();
      return false;
    }
    if (bases.isTaking()) {
      joinRunningBase();
    } else if (serveNewest(queue.getFirst().waiting, false)) {
      queue.removeFirst();
    } else if (mayTakeBase.getAsBoolean()) {
      serveAnother(log.require(), nowMillis);
    }
    return false;
  }

  private void serveAnother(SegmentedLog open, long nowMillis) {
    Waiting first = queue.getFirst().waiting;
    boolean isWritable = !keeper.isFailing();
    boolean lacksDisk = !isWritable || !bases.isLikelyToFit(open);
    Source next = source == Source.NEW_BASE && lacksDisk ? Source.MEMORY : source;
    if (next == Source.OLD_BASE) {
      source = Source.NEW_BASE;
      if (!first.getsNoStream() && serveNewest(first, true)) {
        queue.removeFirst();
        return;
      }
      // The estimate of a base's size may have been too high.
      next = isWritable ? Source.NEW_BASE : Source.MEMORY;
    }
    if (next == Source.NEW_BASE) {
      if (requests.startForFullSync(nowMillis)) {
        bases.join(new BaseListener(queue.removeFirst().waiting));
      }
    } else if (!inMemory.isBusy()) {
      List<Waiting> all = queue.stream().map(Asked::waiting).toList();
      queue.clear();
      inMemory.serve(
          open,
          all,
          result ->
              source = result == SnapshotOutcome.Result.FAILED ? Source.OLD_BASE : Source.NEW_BASE);
    }
  }

  private void joinRunningBase() {
    long cut = bases.cutOffset();
    for (Asked asked : List.copyOf(queue)) {
      long missing = asked.offset - cut;
      if (missing <= (asked.waiting.getsNoStream() ? 0 : SHARED_DESPITE_BYTES)) {
        queue.remove(asked);
        bases.join(new BaseListener(asked.waiting));
      }
    }
  }

  private boolean serveNewest(Waiting waiting, boolean evenIfOld) {
    List<BaseInfo> all = bases();
    if (all.isEmpty() || !keeper.maySendBase()) {
      return false;
    }
    // An in-memory base is freed once its replicas are done, so it cannot be reused.
    if (log.require().isInMemory() || log.require().checks().needsRepair()) {
      return false;
    }
    BaseInfo newest = all.get(0);
    if (!evenIfOld && newest.offset() < stream.changesEnd() && mayTakeBase.getAsBoolean()) {
      return false;
    }
    int database = bases.databaseAt(newest.offset());
    if (database == Bases.UNKNOWN_DATABASE && waiting.mustKnowDatabase()) {
      return false;
    }
    Pin pin = log.require().pinForReader(newest.offset());
    if (pin == null) {
      return false;
    }
    waiting.cut(newest.offset(), database);
    waiting.ready(BaseFile.of(log.require(), newest, pin));
    return true;
  }

  private final class BaseListener implements Bases.Listener {
    private final Waiting waiting;
    private @Nullable Pin pin;

    BaseListener(Waiting waiting) {
      this.waiting = waiting;
    }

    @Override
    public void cut(long offset) {
      // L4: pin the AOF for this replica from the snapshot point until its transfer has a pin.
      pin = log.require().pinForReader(offset);
      waiting.cut(offset, bases.databaseAt(offset));
    }

    @Override
    public boolean isForReplica() {
      return true;
    }

    @Override
    public void adopted(BaseInfo base) {
      Pin kept = pin;
      if (kept == null) {
        waiting.failed("the AOF no longer reaches back to the base at offset " + base.offset());
        return;
      }
      source = Source.NEW_BASE;
      waiting.ready(BaseFile.of(log.require(), base, kept));
    }

    @Override
    public void failed(String reason) {
      if (pin != null) {
        pin.close();
      }
      if (bases.lastFailed()) {
        source = Source.MEMORY;
      }
      waiting.failed(reason);
    }
  }
}

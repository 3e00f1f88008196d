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
 * Chooses a base snapshot for each replica that needs a full sync. The newest snapshot is reused if
 * there were no writes since it was taken. A snapshot in progress is shared if there were only a
 * few writes since it began. Otherwise a new snapshot is taken. The replica gets the later writes
 * from the replication stream.
 *
 * <p>Full syncs must work even when the disk is full, because an operator needs them to move the
 * data to another server. If a new snapshot does not fit on disk, it is written to memory. If that
 * fails too, the newest existing snapshot is sent, followed by all later writes.
 *
 * <p>Owned by: executor thread.
 */
public final class FullSyncs implements Slice {
  /** Callbacks for a replica that is waiting for the base snapshot of its full sync. */
  interface Waiting {
    /**
     * Reports the offset of the base that the replica will get.
     *
     * @param database the database selected at that offset, or {@link Bases#UNKNOWN_DATABASE}
     */
    void cut(long offset, int database);

    /** Whether the replica must be told which database is selected at the snapshot's offset. */
    default boolean mustKnowDatabase() {
      return false;
    }

    /**
     * Whether the client wants only the RDB, without the replication stream. Such a client cannot
     * catch up afterwards, so its RDB must include every write made before its request.
     */
    default boolean getsNoStream() {
      return false;
    }

    /**
     * Called when the snapshot is ready to send. The AOF is retained from the snapshot's offset on.
     */
    void ready(BaseFile base);

    /** Called when no snapshot could be produced. */
    void failed(String reason);
  }

  /**
   * A new replica shares a running snapshot only if at most this many bytes were written since the
   * snapshot began. The replica gets those writes right after the snapshot. If more was written,
   * the replica waits for the next snapshot.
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

  /**
   * Where to get the next snapshot. After a failure, this advances to the next {@link Source}.
   * After a success, it returns to the first.
   */
  private Source source = Source.NEW_BASE;

  /**
   * Serves full syncs from the base snapshots of {@code log}.
   *
   * @param mayTakeBase whether the dataset may be snapshotted now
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

  /**
   * Estimates how many bytes a full sync would send, or returns 0 if that is unknown. The estimate
   * helps to choose between a partial resync and a full sync.
   */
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

  /** Whether a base snapshot may be taken now. */
  boolean mayTakeBase() {
    return mayTakeBase.getAsBoolean();
  }

  /** Builds an empty RDB whose header has the given replication offset. */
  byte[] noKeys(long offset) {
    return bases.ofNoKeys(offset);
  }

  /**
   * Builds an RDB with only the function libraries. Its header has the given replication offset.
   */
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
      // No existing snapshot can be used, so take a new one. If the disk is writable, try it even
      // if it seems too full, because the snapshot may be smaller than estimated.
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
    // Do not reuse the snapshot if the AOF needs repair or is in memory. An in-memory snapshot is
    // freed once it has been sent.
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
      // The replica will need all writes after the snapshot, so protect them from deletion now (law
      // L4). The pin is later passed to the transfer that sends the snapshot.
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

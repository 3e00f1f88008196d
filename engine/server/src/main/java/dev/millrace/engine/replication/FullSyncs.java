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
 * Finds each replica that needs the whole dataset a base: the newest one, when nothing was written
 * since; the one being written, when little was; or a new one. So whoever has loaded it has what
 * was written before it came: the log after the base brings only what comes later.
 *
 * <p>A full disk must not keep replicas away, since that is when the data has to move. If a new
 * base does not fit, the snapshot goes to memory; if that fails too, the newest base is sent with
 * all of the stream after it.
 *
 * <p>Owned by: executor thread.
 */
public final class FullSyncs implements Slice {
  /** A replica that waits for a base. */
  interface Waiting {
    /**
     * The dataset it will get stands at {@code offset}.
     *
     * @param database which the stream has selected there, or {@link Bases#UNKNOWN_DATABASE}
     */
    void cut(long offset, int database);

    /** Whether it can use only a base of which the database is known. */
    default boolean mustKnowDatabase() {
      return false;
    }

    /**
     * Whether it is sent no stream after the base: then that must hold all that was written before
     * it was asked for.
     */
    default boolean getsNoStream() {
      return false;
    }

    /** Here it is; the log is pinned at its offset. */
    void ready(BaseFile base);

    /** There will be none. */
    void failed(String reason);
  }

  /**
   * A replica shares the base under way when no more than this was written since its cut: it has
   * that a moment after the base. With more it waits for the next one, as all do who came
   * meanwhile.
   */
  private static final long SHARED_DESPITE_BYTES = 1 << 20;

  /** Somebody who waits, and the replication offset at which it came. */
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

  /** The best source that has not failed since a full sync last got its dataset. */
  private Source source = Source.NEW_BASE;

  /**
   * Full syncs from bases of {@code log}.
   *
   * @param mayTakeBase whether a base of the dataset may be taken here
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

  /** Makes sure that there is a log, soon, for a replica that may fall behind what memory holds. */
  void keepLog() {
    if (!log.isRunning()) {
      requests.startForReplicas();
    }
  }

  /** Whether bases of the dataset can be taken at the moment. */
  boolean mayTakeBase() {
    return mayTakeBase.getAsBoolean();
  }

  /** The RDB of no keys at an offset. */
  byte[] noKeys(long offset) {
    return bases.ofNoKeys(offset);
  }

  /** The RDB of the function libraries at an offset, without keys. */
  byte[] functions(long offset) {
    return bases.ofFunctions(offset);
  }

  /**
   * Asks for a base; {@code waiting} may be told at once, or when another snapshot is done.
   *
   * @param rest of the base that the replica resumes; null if it needs a whole one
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
      joinWhoMay();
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

  private void joinWhoMay() {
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
    // In memory a base goes with whoever it was taken for.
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
      // L4: this replica's own pin, from the cut until its transfer has one.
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

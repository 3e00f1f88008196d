package dev.millrace.engine.replication.resync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.aof.resync.BaseSources;
import dev.millrace.aof.transfer.BaseFile;
import dev.millrace.aof.transfer.GrowingBase;
import dev.millrace.engine.keyspace.SkippedData;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle;
import dev.millrace.engine.persistence.lifecycle.BaseRequests;
import dev.millrace.engine.persistence.lifecycle.Bases;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.persistence.stream.DatasetPosition;
import dev.millrace.engine.persistence.stream.StreamStore;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.pipeline.Slice;
import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.snapshot.SnapshotOutcome;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses a base snapshot for each replica that needs a full sync. The newest snapshot is reused if
 * this process took it and there were no writes since. A snapshot in progress is shared if there
 * were only a few writes since it began. Otherwise a new snapshot is taken. The replica gets the
 * later writes from the replication stream.
 *
 * <p>A large base is sent while it is being written, to each replica that accepts an unknown
 * length.
 *
 * <p>Full syncs must work even when the disk is full, because an operator needs them to move the
 * data to another server. If a new snapshot does not fit on disk, it is written to memory. If that
 * fails too, the newest existing snapshot is sent, followed by all later writes, except to a {@link
 * PromotableStockReplicas stock replica that could be promoted} meanwhile.
 *
 * <p>A client that reads no stream never gets a base that is older than the dataset. If no base can
 * be taken, as on a delayed replica, its snapshot is written to memory too.
 *
 * <p>Owned by: executor thread.
 */
public final class FullSyncs implements Slice {
  private static final Logger LOG = LoggerFactory.getLogger(FullSyncs.class);

  /** Callbacks for a replica that is waiting for the base snapshot of its full sync. */
  interface Waiter {
    /**
     * Reports the offset of the base that the replica will get.
     *
     * @param database the database selected at that offset, or {@link Bases#UNKNOWN_DATABASE}
     */
    void snapshotAt(long offset, int database);

    /** Whether the replica must be told which database is selected at the snapshot's offset. */
    default boolean mustKnowDatabase() {
      return false;
    }

    /**
     * Whether the client wants only the RDB, without the replication stream. Such a client cannot
     * catch up afterwards, so its RDB must include every write made before its request.
     */
    default boolean isRdbOnly() {
      return false;
    }

    /**
     * The replica shares a running snapshot only if at most this many bytes were written since the
     * snapshot began. It gets those writes right after the snapshot. If more was written, it waits
     * for the next snapshot.
     *
     * @param end the stream's offset at its request
     */
    default long sharedBytesMax(long end) {
      return 1 << 20;
    }

    /** Whether the replica resumes from the AOF if no snapshot can be written. */
    default boolean canDoWithout() {
      return false;
    }

    /** See {@link Replica#needsCurrentBase()}. */
    boolean needsCurrentBase();

    /**
     * Called when the snapshot is ready to send. The AOF is retained from the snapshot's offset on.
     */
    void ready(BaseFile base);

    /** Whether {@link #ready} may be called while this base is still being written. */
    boolean accepts(GrowingBase base);

    /** Called when a base that was growing at {@link #ready} is complete. */
    void completed(long bytesToSend);

    /** Called when no snapshot could be produced, even after {@link #ready} with a growing base. */
    void failed(String reason);
  }

  /** Decides whether replicas are sent a base before it is complete. */
  @FunctionalInterface
  public interface GrowingRule {
    boolean allows(long bytesWritten);
  }

  /** A waiting replica and the replication offset at the time of its request. */
  private record Pending(Waiter waiter, long offset) {}

  /** Where the dataset for a full sync comes from, in order of preference. */
  private enum Source {
    NEW_BASE,
    MEMORY,
    OLD_BASE
  }

  private final Bases bases;
  private final MemorySyncs inMemory;
  private final Snapshots snapshots;
  private final CurrentAof aof;
  private final ReplicationStream stream;
  private final DatasetPosition position;
  private final AofLifeCycle lifeCycle;
  private final BaseRequests requests;

  private final GrowingRule growingRule;
  private final SkippedData skipped;
  private final List<Pending> queue = new ArrayList<>();

  /** The replicas that have joined the running snapshot, and are not being sent it yet. */
  private final List<BaseListener> unsent = new ArrayList<>();

  private int growingReaders;

  /**
   * Where to get the next snapshot. After a failure, this advances to the next {@link Source}.
   * After a success, it returns to the first.
   */
  private Source source = Source.NEW_BASE;

  /** Serves full syncs from the base snapshots of {@code store}. */
  public FullSyncs(
      Bases bases,
      MemorySyncs inMemory,
      Snapshots snapshots,
      StreamStore store,
      AofLifeCycle lifeCycle,
      BaseRequests requests,
      GrowingRule growingRule,
      SkippedData skipped) {
    this.bases = bases;
    this.inMemory = inMemory;
    this.snapshots = snapshots;
    this.aof = store.aof();
    this.stream = store.stream();
    this.lifeCycle = lifeCycle;
    this.requests = requests;
    this.position = store.position();
    this.growingRule = growingRule;
    this.skipped = skipped;
  }

  /**
   * Estimates how many bytes a full sync would send, or returns 0 if that is unknown. The estimate
   * helps to choose between a partial resync and a full sync.
   */
  public long datasetBytes() {
    return aof.baseBytes();
  }

  Snapshots snapshots() {
    return snapshots;
  }

  @Nullable GrowingBase growingBase() {
    return bases.growing();
  }

  private List<BaseInfo> bases() {
    return aof.isRunning() ? aof.require().bases() : List.of();
  }

  /**
   * Starts an AOF if there is none. A replica is served from the AOF when the backlog no longer
   * holds its offset.
   */
  void ensureLog() {
    if (!aof.isRunning()) {
      requests.startForReplicas();
    }
  }

  /** Whether this server is a replica that has skipped data which its master has. */
  boolean lacksSkippedData() {
    return stream.isFollowing() && skipped.lacksMastersData();
  }

  /** Whether a replica needs the running base, or the snapshot after it. */
  public boolean awaitsSnapshot() {
    return !queue.isEmpty() || !unsent.isEmpty() || growingReaders > 0;
  }

  /** Whether a base snapshot may be taken now. */
  boolean mayTakeBase() {
    return position.mayTakeBase();
  }

  /** Builds an empty RDB whose header has the given replication offset. */
  byte[] emptyRdb(long offset) {
    return bases.emptyRdb(offset);
  }

  /**
   * Builds an RDB with only the function libraries. Its header has the given replication offset.
   */
  byte[] functionsRdb(long offset) {
    return bases.functionsOnlyRdb(offset);
  }

  /**
   * Requests a snapshot for a full sync, and notifies {@code waiter} as soon as one is ready.
   *
   * @param rest a base that is already chosen, or the part of one that the replica still lacks;
   *     otherwise null
   */
  void request(Waiter waiter, @Nullable BaseFile rest) {
    if (stream.isFollowing() && (skipped.isAllowed() || !skipped.isEmpty())) {
      LOG.warn(
          "This full sync lacks whatever this replica has skipped, so far: {}", skipped.lines());
    }
    if (rest == null) {
      queue.add(new Pending(waiter, stream.changesEnd()));
    } else if (rest.growing() != null) {
      bases.join(new BaseListener(waiter, rest.start()));
      rest.close();
    } else {
      waiter.snapshotAt(rest.offset(), bases.databaseAt(rest.offset()));
      waiter.ready(rest);
    }
  }

  @Override
  public boolean run(long nowMillis) {
    if (!unsent.isEmpty()) {
      sendGrowingBase();
    }
    if (queue.isEmpty() || (snapshots.isRunning() && !bases.isJoinable())) {
      return false;
    }
    if (!aof.isRunning()) {
      ensureLog();
      return false;
    }
    if (bases.isJoinable()) {
      joinRunningBase();
    } else if (serveNewest(queue.getFirst().waiter, false)) {
      queue.removeFirst();
    } else if (mayTakeBase()) {
      serveAnother(aof.require(), nowMillis);
    } else if (queue.getFirst().waiter.isRdbOnly()) {
      serveWithoutBase(aof.require());
    }
    return false;
  }

  private void sendGrowingBase() {
    GrowingBase base = bases.growing();
    if (base == null || !growingRule.allows(base.bytes())) {
      return;
    }
    for (int i = unsent.size() - 1; i >= 0; i--) {
      if (unsent.get(i).offer(base)) {
        unsent.remove(i);
        growingReaders++;
      }
    }
  }

  private void serveAnother(SegmentedLog open, long nowMillis) {
    Waiter first = queue.getFirst().waiter;
    boolean isWritable = !lifeCycle.isFailing();
    boolean lacksDisk = !isWritable || !bases.isLikelyToFit(open);
    Source next = source == Source.NEW_BASE && lacksDisk ? Source.MEMORY : source;
    if (next == Source.OLD_BASE) {
      source = Source.NEW_BASE;
      if (serveNewest(first, true)) {
        queue.removeFirst();
        return;
      }
      // No existing snapshot can be used, so take a new one. Prefer a writable disk even if the
      // snapshot is not expected to fit, because the size estimate may be too high.
      next = isWritable ? Source.NEW_BASE : Source.MEMORY;
    }
    if (next == Source.NEW_BASE) {
      if (requests.startForFullSync(nowMillis)) {
        bases.join(new BaseListener(queue.removeFirst().waiter, null));
      }
    } else if (!inMemory.isBusy()) {
      LOG.warn(
          "The AOF's volume cannot take a new base: writing the snapshot for a full sync to memory");
      List<Waiter> all = queue.stream().map(Pending::waiter).toList();
      queue.clear();
      inMemory.serve(
          open,
          all,
          result ->
              source = result == SnapshotOutcome.Result.FAILED ? Source.OLD_BASE : Source.NEW_BASE);
    }
  }

  /** Serves the first client from memory, because the AOF cannot take a base at this offset. */
  private void serveWithoutBase(SegmentedLog open) {
    if (!position.mayBeSaved() || inMemory.isBusy()) {
      // The replicas behind it may be able to use an old base.
      queue.add(queue.removeFirst());
      return;
    }
    Waiter first = queue.removeFirst().waiter;
    try (Pin pin = open.pinForReader(position.offset())) {
      if (pin == null) {
        first.failed("the AOF no longer reaches back to the dataset's offset");
        return;
      }
      LOG.info(
          "The AOF cannot take a base at offset {}: writing the RDB to memory", position.offset());
      inMemory.serve(open, List.of(first), _ -> {});
    }
  }

  /**
   * Whether a base has all that the dataset had at {@code offset}. On a replica the offsets cannot
   * show that, because the writes of its own clients do not advance them.
   */
  private boolean isCurrent(long baseOffset, long offset) {
    return !stream.isFollowing() && baseOffset >= offset;
  }

  private void joinRunningBase() {
    long snapshotOffset = bases.cutOffset();
    for (Pending pending : List.copyOf(queue)) {
      if (pending.waiter.isRdbOnly()
          ? isCurrent(snapshotOffset, pending.offset)
          : pending.offset - snapshotOffset <= pending.waiter.sharedBytesMax(pending.offset)) {
        queue.remove(pending);
        bases.join(new BaseListener(pending.waiter, null));
      }
    }
  }

  /** The bases that a replica at this offset could get first. */
  BaseSources basesAfter(long offset) {
    BaseInfo newest = sendableBase();
    boolean mayWrite =
        aof.isRunning()
            && !aof.require().isInMemory()
            && stream.changesEnd() > offset
            && source == Source.NEW_BASE
            && !bases.lastFailed()
            && mayTakeBase()
            && !lifeCycle.isFailing()
            && bases.isLikelyToFit(aof.require());
    return new BaseSources(
        newest == null ? BaseSources.NONE : newest.offset(),
        newest == null ? 0 : newest.bytes(),
        mayWrite ? bases.likelyBytes(aof.require()) : BaseSources.NONE,
        aof.environment().baseFirstSavingMin());
  }

  /** The newest base, which the caller must close; null if it cannot be sent. */
  @Nullable BaseFile pinNewest() {
    BaseInfo newest = sendableBase();
    return newest == null ? null : pin(newest);
  }

  private @Nullable BaseFile pin(BaseInfo base) {
    Pin pin = aof.require().pinForReader(base.offset());
    return pin == null ? null : BaseFile.of(aof.require(), base, pin);
  }

  private @Nullable BaseInfo sendableBase() {
    List<BaseInfo> all = bases();
    if (all.isEmpty() || !lifeCycle.maySendBase()) {
      return null;
    }
    // Do not reuse the AOF's base snapshot if the AOF needs repair. An AOF that is kept in memory
    // has no reusable snapshot either, because it frees each snapshot after sending it.
    return aof.require().isInMemory() || aof.require().checks().needsRepair()
        ? null
        : all.getFirst();
  }

  private boolean serveNewest(Waiter waiter, boolean evenIfOld) {
    BaseInfo newest = sendableBase();
    if (newest == null) {
      return false;
    }
    // Any other base may be a copy of a foreign file, in a version that the replica cannot read.
    boolean isReusable = bases.wrote(newest) && newest.offset() >= stream.changesEnd();
    if (!evenIfOld && !isReusable && mayTakeBase()) {
      return false;
    }
    if (waiter.isRdbOnly() && !(isReusable && isCurrent(newest.offset(), stream.changesEnd()))) {
      return false;
    }
    if (waiter.needsCurrentBase() && newest.offset() < stream.changesEnd()) {
      return false;
    }
    int database = bases.databaseAt(newest.offset());
    if (database == Bases.UNKNOWN_DATABASE && waiter.mustKnowDatabase()) {
      return false;
    }
    BaseFile file = pin(newest);
    if (file == null) {
      return false;
    }
    waiter.snapshotAt(file.offset(), database);
    waiter.ready(file);
    return true;
  }

  private final class BaseListener implements Bases.Listener {
    private final Waiter waiter;
    private final @Nullable BasePart resumed;
    private @Nullable Pin pin;

    BaseListener(Waiter waiter, @Nullable BasePart resumed) {
      this.waiter = waiter;
      this.resumed = resumed;
    }

    /** Begins to send the base, if the replica accepts it unfinished. */
    boolean offer(GrowingBase base) {
      Pin kept = pin;
      if (kept == null || !waiter.accepts(base)) {
        return false;
      }
      LOG.info("sending the base at offset {} while it is being written", base.offset());
      send(BaseFile.of(base, kept));
      return true;
    }

    private void send(BaseFile base) {
      waiter.ready(resumed == null ? base : base.after(resumed));
    }

    /** Leaves the snapshot that has ended. Returns whether a transfer has the base and the pin. */
    private boolean leave() {
      growingReaders = 0;
      return !unsent.remove(this);
    }

    @Override
    public void snapshotAt(long offset) {
      // The replica will need all writes after the snapshot, so protect them from deletion now (law
      // L4). The pin is later passed to the transfer that sends the snapshot.
      pin = aof.require().pinForReader(offset);
      unsent.add(this);
      waiter.snapshotAt(offset, bases.databaseAt(offset));
    }

    @Override
    public boolean isForReplica() {
      return true;
    }

    @Override
    public void adopted(BaseInfo base) {
      boolean isBeingSent = leave();
      Pin kept = pin;
      if (kept == null) {
        waiter.failed("the AOF no longer reaches back to the base at offset " + base.offset());
        return;
      }
      source = Source.NEW_BASE;
      if (isBeingSent) {
        waiter.completed(base.bytes() - (resumed == null ? 0 : resumed.position()));
      } else {
        send(BaseFile.of(aof.require(), base, kept));
      }
    }

    @Override
    public void failed(String reason) {
      boolean isBeingSent = leave();
      if (!isBeingSent && pin != null) {
        pin.close();
      }
      if (bases.lastFailed() && !waiter.canDoWithout()) {
        source = Source.MEMORY;
      }
      waiter.failed(reason);
    }
  }
}

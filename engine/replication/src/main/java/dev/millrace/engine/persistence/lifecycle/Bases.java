package dev.millrace.engine.persistence.lifecycle;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.files.DiskFullException;
import dev.millrace.aof.transfer.GrowingBase;
import dev.millrace.backlog.Check;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.snapshot.RdbHeader;
import dev.millrace.engine.snapshot.RdbWriter;
import dev.millrace.engine.snapshot.SnapshotOutcome;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes base snapshots ("bases"): RDB files of the dataset at one replication offset. Restarts and
 * full syncs begin from a base. The steps are:
 *
 * <pre>
 * 1. end the segment at offset X, so that the next segment starts there with SELECT
 * 2. pin the AOF at X against retention, before the snapshot starts (law L4)
 * 3. start the snapshot of the dataset exactly at X
 * 4. the snapshot thread writes a temporary file and adds it to the AOF; if the server
 *    crashes before that, the previous base and its segments remain valid
 * 5. release the pin
 * </pre>
 *
 * <p>Owned by: executor thread.
 */
public final class Bases {
  private static final Logger LOG = LoggerFactory.getLogger(Bases.class);

  /** Returned by {@link #databaseAt} if the selected database is not known. */
  public static final int UNKNOWN_DATABASE = -1;

  /** An aux field with a random value, so that the head of a base tells it from all other bases. */
  private static final String NONCE_AUX = "millrace-nonce";

  /** Notified of a base snapshot's progress, on the executor thread. */
  public interface Listener {
    /** Reports the snapshot's replication offset. Called as soon as the listener is registered. */
    default void snapshotAt(long offset) {}

    /**
     * Whether a replica is waiting for the snapshot. If so, {@code appendonly no} must not cancel
     * it.
     */
    default boolean isForReplica() {
      return false;
    }

    /** Called when the base snapshot is complete and part of the AOF. */
    void adopted(BaseInfo base);

    /** Called if the base snapshot could not be written. The previous one remains valid. */
    void failed(String reason);
  }

  private final Snapshots snapshots;
  private final BooleanSupplier logAllows;
  private final LongSupplier cut;
  private final LongFunction<RdbHeader> header;
  private final List<Listener> listeners = new ArrayList<>();
  private long cutOffset;
  private @Nullable GrowingBase growing;
  private @Nullable BaseInfo lastAdopted;
  private long bytesDuringLast;
  private long datasetBytesOfLast;
  private boolean taking;
  private boolean standalone;
  private boolean cancelled;
  private RdbHeader.@Nullable ReplicationPoint lastPoint;
  private long failuresInARow;
  private long startedMillis;
  private long lastDurationMillis = -1;

  /**
   * Creates the writer of base snapshots.
   *
   * @param logAllows whether the state of the AOF allows a snapshot
   * @param cut ends the current segment at the dataset's offset and returns that offset
   * @param header supplies the RDB header for a snapshot at an offset
   */
  public Bases(
      Snapshots snapshots,
      BooleanSupplier logAllows,
      LongSupplier cut,
      LongFunction<RdbHeader> header) {
    this.snapshots = snapshots;
    this.logAllows = logAllows;
    this.cut = cut;
    this.header = header;
  }

  /** Whether a base snapshot can start now. */
  boolean canBegin() {
    return !snapshots.isRunning() && logAllows.getAsBoolean();
  }

  /**
   * Whether a base snapshot is being written for the live AOF, so that listeners may {@link #join}
   * it.
   */
  public boolean isJoinable() {
    return isInProgress() && !standalone;
  }

  /**
   * Whether a base snapshot is being written, either for the live AOF or by {@link
   * #takeStandalone}.
   */
  public boolean isInProgress() {
    return taking && !cancelled;
  }

  /** The offset of the most recently started base snapshot, which may still be incomplete. */
  public long cutOffset() {
    return cutOffset;
  }

  /**
   * Bytes appended to the AOF while its newest base snapshot was being written; 0 if this process
   * did not write that snapshot.
   */
  public long bytesDuringNewest(SegmentedLog log) {
    List<BaseInfo> all = log.bases();
    return !all.isEmpty() && all.getFirst().equals(lastAdopted) ? bytesDuringLast : 0;
  }

  /** Whether this is the base that this process wrote last. */
  public boolean wrote(BaseInfo base) {
    return base.equals(lastAdopted);
  }

  /** Whether the last base snapshot failed. */
  public boolean lastFailed() {
    return failuresInARow > 0;
  }

  /** The number of consecutive failed base snapshots. */
  public long failuresInARow() {
    return failuresInARow;
  }

  /** Counts a base that could not begin, because its AOF could not be created. */
  void failedToBegin() {
    failuresInARow++;
  }

  /** How long the last base snapshot took, or -1. */
  public long lastDurationMillis() {
    return lastDurationMillis;
  }

  /** The start time of the running base snapshot, in Unix milliseconds. */
  public long startedMillis() {
    return startedMillis;
  }

  /**
   * Returns the database that was selected in the replication stream at a base snapshot's offset.
   * This class remembers it only for the latest snapshot that it took. For any other offset, it
   * returns {@link #UNKNOWN_DATABASE}, and the caller must read the database from the RDB file.
   */
  public int databaseAt(long offset) {
    RdbHeader.ReplicationPoint point = lastPoint;
    return point != null && point.offset() == offset ? point.selectedDatabase() : UNKNOWN_DATABASE;
  }

  /**
   * The base that listeners may {@link #join}; null if there is none, or if the AOF is in memory.
   */
  public @Nullable GrowingBase growing() {
    return isJoinable() ? growing : null;
  }

  /** Adds a listener to the running base snapshot. */
  public void join(Listener listener) {
    assert isJoinable();
    listeners.add(listener);
    listener.snapshotAt(cutOffset);
  }

  /** Starts a base snapshot. Requires {@link #canBegin}. */
  void take(SegmentedLog log, Listener listener, long nowMillis) {
    long offset = begin(nowMillis, false);
    Pin pin = log.pin(offset);
    Check.that(pin != null, "cannot pin the AOF at its end, offset %d", offset);
    String nonce = HexFormat.of().toHexDigits(log.environment().newRandom().nextLong());
    RdbHeader rdbHeader = header.apply(offset).withFirstField(NONCE_AUX, nonce);
    lastPoint = rdbHeader.replication();
    long expectedBytes = expectedBytes(log, offset);
    long datasetBytes = snapshots.datasetBytes();
    GrowingBase base = new GrowingBase(log, offset, datasetBytes, snapshots.hasExpiringFields());
    growing = log.isInMemory() ? null : base;
    DraftStore store = new DraftStore(() -> base.create(expectedBytes));
    snapshots.start(
        store,
        fileAt(offset),
        rdbHeader,
        () -> store.adopt(BaseDraft::adopt),
        outcome -> ended(log, Objects.requireNonNull(pin), datasetBytes, outcome));
    listeners.add(listener);
    listener.snapshotAt(offset);
  }

  /**
   * Writes the dataset as a standalone AOF that consists of one base snapshot. The target directory
   * must not hold the live AOF. Requires {@link #canBegin}.
   */
  public void takeStandalone(
      SingleBaseLog.Opener target, ReplicationHistory history, long nowMillis) {
    long offset = begin(nowMillis, true);
    SingleBaseLog log = new SingleBaseLog(target, offset, history);
    snapshots.start(log, fileAt(offset), header.apply(offset), log::complete, this::ended);
  }

  /**
   * Whether a base snapshot is likely to fit on the disk, counting space that retention can free.
   */
  public boolean isLikelyToFit(SegmentedLog log) {
    return expectedBytes(log, log.writtenOffset()) < log.retention().roomBytes();
  }

  /** The size of a base written now: that of the last one, and what the dataset has grown by. */
  public long likelyBytes(SegmentedLog log) {
    long atMost = expectedBytes(log, log.writtenOffset());
    BaseInfo last = lastAdopted;
    return last == null || !log.bases().contains(last)
        ? atMost
        : Math.min(
            atMost, last.bytes() + Math.max(0, snapshots.datasetBytes() - datasetBytesOfLast));
  }

  private long expectedBytes(SegmentedLog log, long offset) {
    return Math.min(snapshots.datasetBytes(), bytesToRead(log, offset));
  }

  /**
   * Starts a snapshot that is written to memory instead of a file, and serves only full syncs. Call
   * this only while no other snapshot is running.
   *
   * @param offset the dataset's replication offset
   * @return the database selected in the replication stream at that offset
   */
  public int takeInMemory(MemoryBase into, long offset, Consumer<SnapshotOutcome> onEnd) {
    RdbHeader rdbHeader = header.apply(offset);
    snapshots.start(into, fileAt(offset), rdbHeader, () -> {}, onEnd);
    return Objects.requireNonNull(rdbHeader.replication()).selectedDatabase();
  }

  /**
   * The bytes a restart would read up to {@code offset}: the newest base snapshot and the segments
   * after it.
   */
  private static long bytesToRead(SegmentedLog log, long offset) {
    List<BaseInfo> all = log.bases();
    return all.isEmpty()
        ? offset - log.held().start()
        : all.getFirst().bytes() + offset - all.getFirst().offset();
  }

  private long begin(long nowMillis, boolean isStandalone) {
    assert !taking && canBegin();
    taking = true;
    standalone = isStandalone;
    cancelled = false;
    startedMillis = nowMillis;
    cutOffset = cut.getAsLong();
    return cutOffset;
  }

  private static Path fileAt(long offset) {
    return Path.of("base-" + offset + ".rdb");
  }

  /**
   * Cancels the running base snapshot, unless a replica is waiting for it. Does not wait for the
   * snapshot to stop.
   *
   * @return whether a snapshot was cancelled
   */
  public boolean cancel() {
    if (!isInProgress() || listeners.stream().anyMatch(Listener::isForReplica)) {
      return false;
    }
    cancelled = true;
    snapshots.cancel();
    return true;
  }

  private void ended(SegmentedLog log, Pin pin, long datasetBytes, SnapshotOutcome outcome) {
    ended(outcome);
    List<Listener> toNotify = List.copyOf(listeners);
    listeners.clear();
    boolean done = outcome.result() == SnapshotOutcome.Result.DONE;
    BaseInfo base = done ? find(log, cutOffset) : null;
    if (growing != null) {
      growing.end(base);
      growing = null;
    }
    if (base == null) {
      toNotify.forEach(listener -> listener.failed(reason(outcome)));
    } else {
      lastAdopted = base;
      datasetBytesOfLast = datasetBytes;
      bytesDuringLast = Math.max(0, log.writtenOffset() - base.offset());
      toNotify.forEach(listener -> listener.adopted(base));
    }
    pin.close();
  }

  private void ended(SnapshotOutcome outcome) {
    taking = false;
    lastDurationMillis = outcome.durationNanos() / 1_000_000;
    switch (outcome.result()) {
      case DONE -> {
        failuresInARow = 0;
        LOG.info(
            "wrote an AOF base at offset {}: {} keys, {} bytes, {} ms",
            cutOffset,
            outcome.keys(),
            outcome.bytes(),
            lastDurationMillis);
      }
      case FAILED -> {
        failuresInARow++;
        LOG.error(
            "the AOF base at offset {} was not written: {}",
            cutOffset,
            reason(outcome),
            outcome.failure() instanceof DiskFullException ? null : outcome.failure());
      }
      // A cancellation does not count as a disk failure.
      case ABORTED ->
          LOG.info("the AOF base at offset {} was not written: {}", cutOffset, reason(outcome));
    }
  }

  /** Why a snapshot was not written. */
  public static String reason(SnapshotOutcome outcome) {
    Throwable failure = outcome.failure();
    return failure == null ? "the snapshot was cancelled" : String.valueOf(failure.getMessage());
  }

  /**
   * Creates an empty RDB with the given replication offset in its header. It is sent to a replica
   * that wants only the replication stream.
   */
  public byte[] emptyRdb(long offset) {
    return withoutKeys(offset, List.of());
  }

  /**
   * Creates an RDB that holds the function libraries but no keys, with the given replication offset
   * in its header.
   */
  public byte[] functionsOnlyRdb(long offset) {
    return withoutKeys(offset, snapshots.libraries());
  }

  private byte[] withoutKeys(long offset, List<byte[]> libraries) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (RdbWriter writer = new RdbWriter(Channels.newChannel(bytes), false, true)) {
      writer.header(header.apply(offset));
      for (byte[] library : libraries) {
        writer.functionLibrary(library);
      }
      writer.finish();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  private static @Nullable BaseInfo find(SegmentedLog log, long offset) {
    for (BaseInfo base : log.bases()) {
      if (base.offset() == offset) {
        return base;
      }
    }
    return null;
  }
}

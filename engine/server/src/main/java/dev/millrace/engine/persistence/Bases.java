package dev.millrace.engine.persistence;

import dev.millrace.aof.BaseDraft;
import dev.millrace.aof.BaseInfo;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.files.DiskFullException;
import dev.millrace.aof.retention.Pin;
import dev.millrace.backlog.Check;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.snapshot.RdbHeader;
import dev.millrace.engine.snapshot.RdbWriter;
import dev.millrace.engine.snapshot.SnapshotOutcome;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.ArrayList;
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
 * Writes bases: snapshots of the dataset at one stream offset, from which restarts and full syncs
 * begin.
 *
 * <pre>
 * 1. roll the segment at offset X, so that the next one starts there with SELECT
 * 2. pin the AOF at X, before the snapshot starts (L4)
 * 3. start the snapshot of the dataset exactly at X
 * 4. the snapshot thread writes a temporary file, which the AOF adopts; after an earlier
 *    crash, the previous base and its segments remain valid
 * 5. release the pin
 * </pre>
 *
 * <p>Owned by: executor thread.
 */
public final class Bases {
  private static final Logger LOG = LoggerFactory.getLogger(Bases.class);

  /** Returned by {@link #databaseAt} for an unknown base. */
  public static final int UNKNOWN_DATABASE = -1;

  /** Notified of a base's progress, on the executor thread. */
  public interface Listener {
    /** Reports the base's offset, immediately when the base is started or joined. */
    default void cut(long offset) {}

    /**
     * Whether a replica is waiting for the base, so that {@code appendonly no} must not cancel it.
     */
    default boolean isForReplica() {
      return false;
    }

    /** The base is complete and part of the AOF. */
    void adopted(BaseInfo base);

    /** The base could not be written; the previous base remains valid. */
    void failed(String reason);
  }

  private final Snapshots snapshots;
  private final BooleanSupplier logAllows;
  private final LongSupplier cut;
  private final LongFunction<RdbHeader> header;
  private final List<Listener> listeners = new ArrayList<>();
  private long cutOffset;
  private @Nullable BaseInfo lastAdopted;
  private long bytesDuringLast;
  private boolean taking;
  private boolean standalone;
  private boolean cancelled;
  private RdbHeader.@Nullable ReplicationPoint lastPoint;
  private long failuresInARow;
  private long startedMillis;
  private long lastDurationMillis = -1;

  /**
   * Creates the base writer.
   *
   * @param logAllows whether the state of the AOF allows a base
   * @param cut rolls the segment at the dataset's offset and returns that offset
   * @param header supplies the RDB header for a base at an offset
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

  /** Whether a base can begin. */
  boolean canBegin() {
    return !snapshots.isRunning() && logAllows.getAsBoolean();
  }

  /** True while a base is being written that others may {@link #join}. */
  public boolean isTaking() {
    return isUnderWay() && !standalone;
  }

  /** True while any base is being written, including a {@link #takeApart standalone} one. */
  public boolean isUnderWay() {
    return taking && !cancelled;
  }

  /** The offset of the most recently started base, which may still be incomplete. */
  public long cutOffset() {
    return cutOffset;
  }

  /**
   * The AOF's growth while its newest base was written; 0 if this process did not write that base.
   */
  long bytesDuringNewest(SegmentedLog log) {
    List<BaseInfo> all = log.bases();
    return !all.isEmpty() && all.getFirst().equals(lastAdopted) ? bytesDuringLast : 0;
  }

  /** True when the last base could not be written. */
  public boolean lastFailed() {
    return failuresInARow > 0;
  }

  /** The number of consecutive failed bases. */
  long failuresInARow() {
    return failuresInARow;
  }

  /** The duration of the last base, or -1. */
  public long lastDurationMillis() {
    return lastDurationMillis;
  }

  /** The start time of the base in progress, in Unix milliseconds. */
  public long startedMillis() {
    return startedMillis;
  }

  /**
   * The database selected in the stream at a base's offset. Known only for the last base taken
   * since startup; for others it is only in the file, and the result is {@link #UNKNOWN_DATABASE}.
   */
  public int databaseAt(long offset) {
    RdbHeader.ReplicationPoint point = lastPoint;
    return point != null && point.offset() == offset ? point.selectedDatabase() : UNKNOWN_DATABASE;
  }

  /** Adds a listener to the base in progress. */
  public void join(Listener listener) {
    assert isTaking();
    listeners.add(listener);
    listener.cut(cutOffset);
  }

  /** Starts a base. Requires {@link #canBegin}. */
  void take(SegmentedLog log, Listener listener, long nowMillis) {
    long offset = begin(nowMillis, false);
    Pin pin = log.pin(offset);
    Check.that(pin != null, "cannot pin the AOF at its end, offset %d", offset);
    RdbHeader says = header.apply(offset);
    lastPoint = says.replication();
    long expectedBytes = expectedBytes(log, offset);
    DraftStore store = new DraftStore(() -> log.drafts().newBase(offset, expectedBytes));
    snapshots.start(
        store,
        fileAt(offset),
        says,
        () -> store.adopt(BaseDraft::adopt),
        outcome -> ended(log, Objects.requireNonNull(pin), outcome));
    listeners.add(listener);
    listener.cut(offset);
  }

  /**
   * Writes the dataset as a standalone AOF with a single base, in a directory that no journal is
   * writing to. Requires {@link #canBegin}.
   */
  public void takeApart(LogOfOneBase.Opening place, ReplicationHistory history, long nowMillis) {
    long offset = begin(nowMillis, true);
    LogOfOneBase log = new LogOfOneBase(place, offset, history);
    snapshots.start(log, fileAt(offset), header.apply(offset), log::complete, this::ended);
  }

  /** Whether a base is likely to fit on the volume, counting space that retention can free. */
  public boolean isLikelyToFit(SegmentedLog log) {
    return expectedBytes(log, log.writtenOffset()) < log.roomBytes();
  }

  private long expectedBytes(SegmentedLog log, long offset) {
    return Math.min(snapshots.datasetBytes(), bytesToRead(log, offset));
  }

  /**
   * Writes the dataset to memory, for full syncs only. No snapshot may be running.
   *
   * @param offset the dataset's offset
   * @return the database selected in the stream at that offset
   */
  public int takeInMemory(MemoryBase into, long offset, Consumer<SnapshotOutcome> whenEnded) {
    RdbHeader says = header.apply(offset);
    snapshots.start(into, fileAt(offset), says, () -> {}, whenEnded);
    return Objects.requireNonNull(says.replication()).selectedDatabase();
  }

  /** The bytes a restart would read up to {@code offset}: the newest base and later segments. */
  private static long bytesToRead(SegmentedLog log, long offset) {
    List<BaseInfo> all = log.bases();
    return all.isEmpty()
        ? offset - log.held().start()
        : all.getFirst().bytes() + offset - all.getFirst().offset();
  }

  private long begin(long nowMillis, boolean alone) {
    assert !taking && canBegin();
    taking = true;
    standalone = alone;
    cancelled = false;
    startedMillis = nowMillis;
    cutOffset = cut.getAsLong();
    return cutOffset;
  }

  private static Path fileAt(long offset) {
    return Path.of("base-" + offset + ".rdb");
  }

  /**
   * Cancels the base in progress, unless a replica is waiting for it.
   *
   * @return whether a base was cancelled; it ends asynchronously
   */
  public boolean giveUp() {
    if (!isUnderWay() || listeners.stream().anyMatch(Listener::isForReplica)) {
      return false;
    }
    cancelled = true;
    snapshots.cancel();
    return true;
  }

  private void ended(SegmentedLog log, Pin pin, SnapshotOutcome outcome) {
    ended(outcome);
    List<Listener> told = List.copyOf(listeners);
    listeners.clear();
    boolean done = outcome.result() == SnapshotOutcome.Result.DONE;
    BaseInfo base = done ? find(log, cutOffset) : null;
    if (base == null) {
      told.forEach(listener -> listener.failed(reason(outcome)));
    } else {
      lastAdopted = base;
      bytesDuringLast = Math.max(0, log.writtenOffset() - base.offset());
      told.forEach(listener -> listener.adopted(base));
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

  /** An empty RDB at an offset, for a replica that wants only the stream. */
  public byte[] ofNoKeys(long offset) {
    return withoutKeys(offset, List.of());
  }

  /** An RDB at an offset with the function libraries and no keys. */
  public byte[] ofFunctions(long offset) {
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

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
 * Takes bases: the dataset at one offset of the stream, from which a restart and a full sync begin.
 *
 * <pre>
 * 1. the segment ends at the offset X, so that the next one begins there with SELECT
 * 2. the log is pinned at X (L4), before
 * 3. the snapshot is cut: the dataset exactly at X
 * 4. the snapshot thread writes it to a temporary file, and the log adopts that: a crash before leaves
 *    the older base and the segments after it in force
 * 5. the pin goes
 * </pre>
 *
 * <p>Owned by: executor thread.
 */
public final class Bases {
  private static final Logger LOG = LoggerFactory.getLogger(Bases.class);

  /** What {@link #databaseAt} says of a base it does not know. */
  public static final int UNKNOWN_DATABASE = -1;

  /** Told how the taking of a base goes, on the executor thread. */
  public interface Listener {
    /** The base will be the dataset at {@code offset}; at once when the base is asked for. */
    default void cut(long offset) {}

    /** Whether a replica waits for it, which needs it whatever becomes of {@code appendonly}. */
    default boolean isForReplica() {
      return false;
    }

    /** It is there. */
    void adopted(BaseInfo base);

    /** It could not be written; the older one stands. */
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
  private boolean apart;
  private boolean givenUp;
  private RdbHeader.@Nullable ReplicationPoint lastPoint;
  private long failuresInARow;
  private long startedMillis;
  private long lastDurationMillis = -1;

  /**
   * Takes bases.
   *
   * @param logAllows whether the state of the AOF allows a base
   * @param cut ends the segment where the dataset stands, and says where that is
   * @param header what a base taken at an offset says about itself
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
    return isUnderWay() && !apart;
  }

  /** True while any base is being written, also one {@link #takeApart apart}. */
  public boolean isUnderWay() {
    return taking && !givenUp;
  }

  /** Where the stream stood when the last base was cut, be it there yet or not. */
  public long cutOffset() {
    return cutOffset;
  }

  /** How far the AOF grew while its newest base was written; 0 if that was not written here. */
  long bytesDuringNewest(SegmentedLog log) {
    List<BaseInfo> all = log.bases();
    return !all.isEmpty() && all.getFirst().equals(lastAdopted) ? bytesDuringLast : 0;
  }

  /** True when the last base could not be written. */
  public boolean lastFailed() {
    return failuresInARow > 0;
  }

  /** Bases that failed since the last that was written. */
  long failuresInARow() {
    return failuresInARow;
  }

  /** Duration of the last one, or -1. */
  public long lastDurationMillis() {
    return lastDurationMillis;
  }

  /** When the one under way began, in milliseconds since the epoch. */
  public long startedMillis() {
    return startedMillis;
  }

  /**
   * The database the stream has selected at the offset of a base; {@link #UNKNOWN_DATABASE} of all
   * but the last one taken since the start, for only their files tell.
   */
  public int databaseAt(long offset) {
    RdbHeader.ReplicationPoint point = lastPoint;
    return point != null && point.offset() == offset ? point.selectedDatabase() : UNKNOWN_DATABASE;
  }

  /** Waits for the base that is being written. */
  public void join(Listener listener) {
    assert isTaking();
    listeners.add(listener);
    listener.cut(cutOffset);
  }

  /** Takes a base now, which {@link #canBegin} must allow. */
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
   * Writes the dataset as a log of one base, while no journal is at work there. {@link #canBegin}
   * must allow it.
   */
  public void takeApart(LogOfOneBase.Opening place, ReplicationHistory history, long nowMillis) {
    long offset = begin(nowMillis, true);
    LogOfOneBase log = new LogOfOneBase(place, offset, history);
    snapshots.start(log, fileAt(offset), header.apply(offset), log::complete, this::ended);
  }

  /** Whether the volume is likely to have space for a base, if retention gives way. */
  public boolean isLikelyToFit(SegmentedLog log) {
    return expectedBytes(log, log.writtenOffset()) < log.roomBytes();
  }

  private long expectedBytes(SegmentedLog log, long offset) {
    return Math.min(snapshots.datasetBytes(), bytesToRead(log, offset));
  }

  /**
   * Writes the dataset to memory, for full syncs only. No snapshot may be running.
   *
   * @param offset where the dataset stands
   * @return the database that the stream has selected there
   */
  public int takeInMemory(MemoryBase into, long offset, Consumer<SnapshotOutcome> whenEnded) {
    RdbHeader says = header.apply(offset);
    snapshots.start(into, fileAt(offset), says, () -> {}, whenEnded);
    return Objects.requireNonNull(says.replication()).selectedDatabase();
  }

  /** What a restart would read up to {@code offset}: the newest base and the log after it. */
  private static long bytesToRead(SegmentedLog log, long offset) {
    List<BaseInfo> all = log.bases();
    return all.isEmpty()
        ? offset - log.held().start()
        : all.getFirst().bytes() + offset - all.getFirst().offset();
  }

  private long begin(long nowMillis, boolean alone) {
    assert !taking && canBegin();
    taking = true;
    apart = alone;
    givenUp = false;
    startedMillis = nowMillis;
    cutOffset = cut.getAsLong();
    return cutOffset;
  }

  private static Path fileAt(long offset) {
    return Path.of("base-" + offset + ".rdb");
  }

  /**
   * Gives up the base under way, if there is one and no replica waits for it.
   *
   * @return whether one was given up; it ends soon
   */
  public boolean giveUp() {
    if (!isUnderWay() || listeners.stream().anyMatch(Listener::isForReplica)) {
      return false;
    }
    givenUp = true;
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
      // Says nothing about the disk.
      case ABORTED ->
          LOG.info("the AOF base at offset {} was not written: {}", cutOffset, reason(outcome));
    }
  }

  /** Why a snapshot was not written. */
  public static String reason(SnapshotOutcome outcome) {
    Throwable failure = outcome.failure();
    return failure == null ? "the snapshot was cancelled" : String.valueOf(failure.getMessage());
  }

  /** A base of no keys at an offset, for a replica that wants the stream and no dataset. */
  public byte[] ofNoKeys(long offset) {
    return withoutKeys(offset, List.of());
  }

  /** A base of no keys at an offset, with the function libraries there are. */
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

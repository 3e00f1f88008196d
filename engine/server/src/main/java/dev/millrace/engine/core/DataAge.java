package dev.millrace.engine.core;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.core.StreamTimes.Mark;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks an upper bound on the age of a replica's data. The age is the time since the replica last
 * had all of its master's writes (decision 0052).
 *
 * <p>The replica measures the age by taking samples: it reads its monotonic clock, and then asks
 * the master for its replication offset. Suppose it asks at time T and the master replies with
 * offset X. Once the replica reaches X, it has every write made before T.
 *
 * <p>Owned by: executor thread.
 */
public final class DataAge {
  /** Reported as the age when no upper bound is known. */
  public static final long UNKNOWN = -1;

  /**
   * An age that means "arbitrarily old". If a replica reconnects and does not know the age of its
   * data, it reports this value until it has caught up.
   */
  public static final long UNBOUNDED = Long.MAX_VALUE / 4;

  /** The error that a stale replica returns when {@code replica-serve-stale-data} is off. */
  public static final String STALE_ERROR =
      "MASTERDOWN This replica lags by more than replica-max-staleness and replica-serve-stale-data is set to 'no'.";

  /**
   * The result of asking the master for its replication offset.
   *
   * @param askedNanos the monotonic time just before the request was sent
   */
  public record Sample(StreamPosition position, long askedOffset, long askedNanos) {}

  /** The state that is saved so that the data's age is still known after a restart. */
  public record Saved(ReplicationId id, List<Mark> marks) {}

  /** Whether the replica is still getting usable samples of the master's offset. */
  private enum Sampling {
    WORKING,
    /**
     * The replica is getting no usable samples. Once it has reached the offsets of its old samples,
     * it drops them, and the age becomes unknown. If it kept them, the age would grow forever, even
     * though the replica may be caught up.
     */
    FAILING
  }

  /**
   * How the replica learned {@code awaitedOffset}, the master offset that it must reach to be
   * caught up.
   */
  private enum Wait {
    /**
     * The replica learned {@code awaitedOffset} when it connected. The writes that it still lacks
     * may be arbitrarily old.
     */
    RETURN,
    /**
     * The replica was caught up, and then learned {@code awaitedOffset} from a periodic sample. Its
     * lag is counted from the time of that sample, {@code awaitedNanos}.
     */
    SAMPLE
  }

  private final LongSupplier nanoClock;
  private final LongSupplier limitSeconds;
  private final StreamTimes times = new StreamTimes();
  private @Nullable ReplicationId id;
  private @Nullable Sample nextHistorySample;
  private Sampling sampling = Sampling.WORKING;
  private long received = -1;
  private long applied = -1;
  private long masterEnd;
  private Wait wait = Wait.SAMPLE;
  private long awaitedOffset = -1;
  private long awaitedNanos;

  /**
   * Creates a tracker whose age is initially unknown.
   *
   * @param limitSeconds {@code replica-max-staleness}
   */
  public DataAge(LongSupplier nanoClock, LongSupplier limitSeconds) {
    this.nanoClock = nanoClock;
    this.limitSeconds = limitSeconds;
  }

  /**
   * Records the replica's current replication history and offsets.
   *
   * @param appliedOffset less than {@code receivedOffset} only on a delayed replica
   */
  public void updatePosition(ReplicationHistory history, long receivedOffset, long appliedOffset) {
    received = receivedOffset;
    applied = appliedOffset;
    ReplicationId current = history.psyncId(receivedOffset);
    if (!current.equals(id)) {
      // The replication ID has changed, so drop the samples from the divergence point on. A sample
      // exactly at that point must go too. It may come from a partitioned old master, which stayed
      // at that offset while the new master accepted writes. Our data would then look more recent
      // than it is.
      times.discardFrom(id == null ? 0 : history.validUpTo(id));
      id = current;
      masterEnd = 0;
      awaitedOffset = -1;
      Sample first = nextHistorySample;
      nextHistorySample = null;
      if (first != null && first.position().id().equals(current)) {
        onHandshakeSample(first);
      }
    }
    if (sampling == Sampling.FAILING && received >= Math.max(awaitedOffset, times.lastOffset())) {
      times.discardFrom(0);
    }
  }

  /**
   * Records the master's offset as sampled during the handshake, before a resync. If the master's
   * replication ID differs from ours, the sample is set aside until this replica adopts that ID.
   */
  public void onHandshakeSample(Sample sample) {
    if (!sample.position().id().equals(id)) {
      nextHistorySample = sample;

      return;
    }
    nextHistorySample = null;
    add(sample);
    sampling = Sampling.WORKING;
    await(Wait.RETURN, Math.max(awaitedOffset, sample.position().end()));
  }

  /**
   * Records a sample taken while the master link is up. If the sample's replication ID differs from
   * ours, ignores the sample and returns false.
   */
  public boolean sampled(Sample sample) {
    nextHistorySample = null;
    if (!sample.position().id().equals(id)) {
      return false;
    }
    add(sample);
    sampling = sample.position().endAgeMillis() == UNKNOWN ? Sampling.FAILING : Sampling.WORKING;
    if (received >= awaitedOffset) {
      await(Wait.SAMPLE, sample.position().end());
    }
    return true;
  }

  /**
   * Called when the master link is up but the master's offset cannot be queried. The age is still
   * computed from the earlier samples, until the replica has reached all their offsets. After that,
   * the age is unknown.
   */
  public void samplingFailed() {
    nextHistorySample = null;
    sampling = Sampling.FAILING;
  }

  private void add(Sample sample) {
    StreamPosition position = sample.position();
    masterEnd = position.end();

    addBound(position.end(), position.endAgeMillis(), sample.askedNanos());
    addBound(sample.askedOffset(), position.askedAgeMillis(), sample.askedNanos());
  }

  private void addBound(long offset, long ageMillis, long askedNanos) {
    if (ageMillis != UNKNOWN) {
      times.add(offset, askedNanos - TimeUnit.MILLISECONDS.toNanos(ageMillis));
    }
  }

  private void await(Wait reason, long offset) {
    wait = reason;
    awaitedOffset = offset;
    awaitedNanos = nanoClock.getAsLong();
  }

  /**
   * Called when the dataset is replaced. The age is unknown until the next {@link #updatePosition}.
   */
  void datasetReplaced() {
    received = -1;
    applied = -1;
  }

  /** Discards all samples, because this server is now a master. */
  void reset() {
    datasetReplaced();
    times.discardFrom(0);
    id = null;
    nextHistorySample = null;
    masterEnd = 0;
    awaitedOffset = -1;
  }

  /** The age of the dataset, including any {@code repl-apply-delay}; or {@link #UNKNOWN}. */
  public long millis() {
    return millisAt(applied);
  }

  private long millisAt(long offset) {
    return StreamPosition.millisAtMost(times.nanosAtMost(offset, nanoClock.getAsLong()));
  }

  /**
   * Returns the data age that a failover uses to decide whether to promote this replica. It may be
   * {@link #UNBOUNDED}. If it is {@link #UNKNOWN}, the failover should consider only the state of
   * the master link.
   */
  public long stalenessMillis() {
    return limitSeconds.getAsLong() == 0 ? UNKNOWN : Math.max(millis(), lagMillis());
  }

  /**
   * Whether the replica lags by more than {@code replica-max-staleness}, not counting {@code
   * repl-apply-delay}.
   */
  public boolean isStale() {
    long limit = limitSeconds.getAsLong();
    return limit > 0 && lagMillis() > TimeUnit.SECONDS.toMillis(limit);
  }

  /**
   * Returns the replication lag: the time since this replica last had all of its master's writes. A
   * write counts as soon as it is received, even if it is not applied yet.
   *
   * <p>The result is normally an upper bound. If the samples give no upper bound, the result is how
   * long the replica is known to have been behind.
   */
  public long lagMillis() {
    long bound = millisAt(received);
    if (bound == UNKNOWN && nextHistorySample != null) {
      // A full sync is about to replace the current dataset, and no sample tells us how old that
      // dataset is. Treat it as arbitrarily old.
      return UNBOUNDED;
    }
    if (bound != UNKNOWN || received >= awaitedOffset) {
      return bound;
    }
    return switch (wait) {
      case RETURN -> UNBOUNDED;
      case SAMPLE -> TimeUnit.NANOSECONDS.toMillis(nanoClock.getAsLong() - awaitedNanos);
    };
  }

  /** Bytes by which the replica is behind the master's last sampled offset. */
  public long lagBytes() {
    return Math.max(0, masterEnd - received);
  }

  /**
   * Builds the reply to a sub-replica's {@code REPLCONF position}. The reply includes the age of
   * this replica's data, so that the ages add up along a replication chain.
   */
  public StreamPosition position(ReplicationId ownId, long ownEnd, long askedOffset) {
    if (!ownId.equals(id)) {
      return new StreamPosition(ownId, ownEnd, UNKNOWN, UNKNOWN);
    }
    long end = Math.max(ownEnd, Math.max(masterEnd, times.lastOffset()));
    return new StreamPosition(ownId, end, millisAt(end), millisAt(askedOffset));
  }

  /**
   * Returns the samples to save for a restart, or null if there are none. After a restart, the
   * dataset may be at any of three offsets: applied, fsynced or received. The result therefore
   * holds a sample for each of them, plus the newest sample.
   */
  public @Nullable Saved toSave(long durableOffset) {
    List<Mark> marks =
        LongStream.of(applied, durableOffset, received, Long.MAX_VALUE)
            .mapToObj(times::newestUpTo)
            .filter(Objects::nonNull)
            .distinct()
            .toList();
    return id == null || marks.isEmpty() ? null : new Saved(id, marks);
  }

  /** Restores the state saved before a restart. Call before the first {@link #updatePosition}. */
  public void restore(Saved saved) {
    id = saved.id();
    saved.marks().forEach(mark -> times.add(mark.offset(), mark.nanos()));
    masterEnd = times.lastOffset();
    await(Wait.RETURN, masterEnd);
  }

  /** Formats a data age for a message. The age must not be {@link #UNKNOWN}. */
  public static String describe(long millis) {
    return millis >= UNBOUNDED
        ? "of unknown age"
        : "up to " + Math.ceilDiv(millis, 1000) + " s old";
  }
}

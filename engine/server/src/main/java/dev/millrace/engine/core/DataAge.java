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
 * <p>To take a sample, the replica notes the time on its monotonic clock and then asks for the
 * master's replication offset. Once the replica reaches that offset, it has every write made before
 * the noted time.
 *
 * <p>Owned by: executor thread.
 */
public final class DataAge {
  /** Reported as the age when no upper bound is known. */
  public static final long UNKNOWN = -1;

  /**
   * Reported as the staleness when a replica reconnected with data of unknown age and has not
   * caught up yet.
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
     * No usable samples arrive. An age based on old samples would grow forever, even if the replica
     * is caught up.
     */
    FAILING
  }

  /**
   * The source of {@code awaitedOffset}, the master offset that the replica must reach to be caught
   * up.
   */
  private enum Wait {
    /**
     * The master reported the offset when the replica connected, so the missing writes may be
     * arbitrarily old.
     */
    RETURN,
    /**
     * The master reported the offset at {@code awaitedNanos}. Until then, the replica had kept up.
     */
    SAMPLE
  }

  private final LongSupplier nanoClock;
  private final LongSupplier limitSeconds;
  private final StreamTimes times = new StreamTimes();
  private @Nullable ReplicationId id;
  private @Nullable Sample ofNextHistory;
  private Sampling sampling = Sampling.WORKING;
  private long received = -1;
  private long applied = -1;
  private long mastersEnd;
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
  public void standAt(ReplicationHistory history, long receivedOffset, long appliedOffset) {
    received = receivedOffset;
    applied = appliedOffset;
    ReplicationId current = history.nameOfStream(receivedOffset);
    if (!current.equals(id)) {
      // Drop the timestamps from the divergence point on, inclusive. A partitioned old master may
      // have reported that offset as current long after the new master accepted more writes.
      times.forgetFrom(id == null ? 0 : history.validUpTo(id));
      id = current;
      mastersEnd = 0;
      awaitedOffset = -1;
      Sample first = ofNextHistory;
      ofNextHistory = null;
      if (first != null && first.position().id().equals(current)) {
        connecting(first);
      }
    }
    if (sampling == Sampling.FAILING && received >= Math.max(awaitedOffset, times.lastOffset())) {
      times.forgetFrom(0);
    }
  }

  /**
   * Records a sample taken before a resync. A sample with a different replication ID is held until
   * the replica adopts that ID.
   */
  public void connecting(Sample sample) {
    if (!sample.position().id().equals(id)) {
      ofNextHistory = sample;

      return;
    }
    ofNextHistory = null;
    add(sample);
    sampling = Sampling.WORKING;
    await(Wait.RETURN, Math.max(awaitedOffset, sample.position().end()));
  }

  /**
   * Records a sample taken while the master link is up. Ignores the sample and returns false if it
   * has a different replication ID.
   */
  public boolean sampled(Sample sample) {
    ofNextHistory = null;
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
   * Called when the master link is up but the master's offset cannot be queried. Existing samples
   * stay in use until the replica reaches their offsets.
   */
  public void samplingFailed() {
    ofNextHistory = null;
    sampling = Sampling.FAILING;
  }

  private void add(Sample sample) {
    StreamPosition position = sample.position();
    mastersEnd = position.end();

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

  /** Called when the dataset is replaced. The age is unknown until the next {@link #standAt}. */
  void datasetReplaced() {
    received = -1;
    applied = -1;
  }

  /** Discards all samples, because this server is now a master. */
  void forget() {
    datasetReplaced();
    times.forgetFrom(0);
    id = null;
    ofNextHistory = null;
    mastersEnd = 0;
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
   * The data age used to decide whether this replica may be promoted in a failover. May be {@link
   * #UNBOUNDED}. {@link #UNKNOWN} means that only the state of the master link should be
   * considered.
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
   * An upper bound on the age of the received data, applied or not. If none is known, returns how
   * long the replica is known to have been behind.
   */
  public long lagMillis() {
    long bound = millisAt(received);
    if (bound == UNKNOWN && ofNextHistory != null) {
      // A full sync is under way, and nothing shows that the old dataset is recent.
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
    return Math.max(0, mastersEnd - received);
  }

  /**
   * Builds the reply to a sub-replica's offset query. The reply includes this replica's own data
   * age, so ages add up along a replication chain.
   */
  public StreamPosition position(ReplicationId ownId, long ownEnd, long askedOffset) {
    if (!ownId.equals(id)) {
      return new StreamPosition(ownId, ownEnd, UNKNOWN, UNKNOWN);
    }
    long end = Math.max(ownEnd, Math.max(mastersEnd, times.lastOffset()));
    return new StreamPosition(ownId, end, millisAt(end), millisAt(askedOffset));
  }

  /**
   * Returns the timestamps to save, one for each offset that the dataset might have after a
   * restart; null if there are none.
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

  /** Restores the state saved before a restart. Call before the first {@link #standAt}. */
  public void restore(Saved saved) {
    id = saved.id();
    saved.marks().forEach(mark -> times.add(mark.offset(), mark.nanos()));
    mastersEnd = times.lastOffset();
    await(Wait.RETURN, mastersEnd);
  }

  /** Formats a data age for a message. The age must not be {@link #UNKNOWN}. */
  public static String describe(long millis) {
    return millis >= UNBOUNDED
        ? "of unknown age"
        : "up to " + Math.ceilDiv(millis, 1000) + " s old";
  }
}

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
 * An upper bound of the age of a replica's data: of the time since it last had every write of its
 * master (decision 0052).
 *
 * <p>The replica reads its monotonic clock, then asks where the master's stream ends. Once it has
 * that offset, its data is at least as new as that reading.
 *
 * <p>Owned by: executor thread.
 */
public final class DataAge {
  /** The age when there is no bound. */
  public static final long UNKNOWN = -1;

  /** The staleness of a replica that returned without a bound, and has not caught up since. */
  public static final long UNBOUNDED = Long.MAX_VALUE / 4;

  /** The error of a stale replica that may not serve stale data. */
  public static final String STALE_ERROR =
      "MASTERDOWN This replica lags by more than replica-max-staleness and replica-serve-stale-data is set to 'no'.";

  /**
   * A master's reply, and the request that it answers.
   *
   * @param askedNanos the monotonic clock before the request was sent
   */
  public record Sample(StreamPosition position, long askedOffset, long askedNanos) {}

  /** What a restart needs to bound the age again. */
  public record Saved(ReplicationId id, List<Mark> marks) {}

  /** Whether new bounds keep arriving. */
  private enum Sampling {
    WORKING,
    /** The last bounds would grow for ever, although the replica may be current. */
    FAILING
  }

  /** Why {@code awaitedOffset} is awaited. */
  private enum Wait {
    /** The master had it when the link was established, and may have had it for any time. */
    RETURN,
    /** The master had it at {@code awaitedNanos}, and the replica had kept up before. */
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
   * An age that is unknown.
   *
   * @param limitSeconds {@code replica-max-staleness}
   */
  public DataAge(LongSupplier nanoClock, LongSupplier limitSeconds) {
    this.nanoClock = nanoClock;
    this.limitSeconds = limitSeconds;
  }

  /**
   * Notes how far the replica is.
   *
   * @param appliedOffset less than {@code receivedOffset} only on a delayed replica
   */
  public void standAt(ReplicationHistory history, long receivedOffset, long appliedOffset) {
    received = receivedOffset;
    applied = appliedOffset;
    ReplicationId current = history.nameOfStream(receivedOffset);
    if (!current.equals(id)) {
      // Not even a mark at the divergence point holds: a partitioned master may have confirmed it
      // long after its successor went on from there.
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

  /** Takes the sample from before a resync, which may have to change the history first. */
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

  /** Takes a sample from while the link is up; false if it is of another history, and ignored. */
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

  /** The link works, but the master cannot be asked. The samples so far apply until reached. */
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

  /** The dataset is another one, and has no age until the next {@link #standAt}. */
  void datasetReplaced() {
    received = -1;
    applied = -1;
  }

  /** This server is a master. */
  void forget() {
    datasetReplaced();
    times.forgetFrom(0);
    id = null;
    ofNextHistory = null;
    mastersEnd = 0;
    awaitedOffset = -1;
  }

  /** The age of the dataset, an intended delay included; or {@link #UNKNOWN}. */
  public long millis() {
    return millisAt(applied);
  }

  private long millisAt(long offset) {
    return StreamPosition.millisAtMost(times.nanosAtMost(offset, nanoClock.getAsLong()));
  }

  /**
   * The age by which a failover judges this replica. It is {@link #UNKNOWN} if only the state of
   * the link is to count, and may be {@link #UNBOUNDED}.
   */
  public long stalenessMillis() {
    return limitSeconds.getAsLong() == 0 ? UNKNOWN : Math.max(millis(), lagMillis());
  }

  /** Whether it lags by more than {@code replica-max-staleness}, apart from an intended delay. */
  public boolean isStale() {
    long limit = limitSeconds.getAsLong();
    return limit > 0 && lagMillis() > TimeUnit.SECONDS.toMillis(limit);
  }

  /** The age of what was received. Without a bound, for how long it has certainly been behind. */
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

  /** How much of the stream the master had at the last sample that has not arrived yet. */
  public long lagBytes() {
    return Math.max(0, mastersEnd - received);
  }

  /** The reply to a replica of this replica, which makes ages add up along a chain. */
  public StreamPosition position(ReplicationId ownId, long ownEnd, long askedOffset) {
    if (!ownId.equals(id)) {
      return new StreamPosition(ownId, ownEnd, UNKNOWN, UNKNOWN);
    }
    long end = Math.max(ownEnd, Math.max(mastersEnd, times.lastOffset()));
    return new StreamPosition(ownId, end, millisAt(end), millisAt(askedOffset));
  }

  /** The marks for each offset at which a restart may find the dataset; null if there are none. */
  public @Nullable Saved toSave(long durableOffset) {
    List<Mark> marks =
        LongStream.of(applied, durableOffset, received, Long.MAX_VALUE)
            .mapToObj(times::newestUpTo)
            .filter(Objects::nonNull)
            .distinct()
            .toList();
    return id == null || marks.isEmpty() ? null : new Saved(id, marks);
  }

  /** Restores what the previous process knew, before the first {@link #standAt}. */
  public void restore(Saved saved) {
    id = saved.id();
    saved.marks().forEach(mark -> times.add(mark.offset(), mark.nanos()));
    mastersEnd = times.lastOffset();
    await(Wait.RETURN, mastersEnd);
  }

  /** An age or a staleness that is not {@link #UNKNOWN}, for a message. */
  public static String describe(long millis) {
    return millis >= UNBOUNDED
        ? "of unknown age"
        : "up to " + Math.ceilDiv(millis, 1000) + " s old";
  }
}

package dev.millrace.engine.core;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.core.StreamTimes.Mark;
import dev.millrace.engine.promotion.PromotionRule;
import dev.millrace.engine.promotion.ReplicaFacts;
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
  public static final long UNKNOWN = ReplicaFacts.UNKNOWN;

  /**
   * A huge age that means "the data may be arbitrarily old". A replica reports it while catching up
   * after a reconnect, if the real age is unknown.
   */
  public static final long UNBOUNDED = ReplicaFacts.UNBOUNDED;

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
     * The replica can no longer get usable samples of the master's offset. With only old samples,
     * the data would seem to get older forever, even on a caught-up replica. So once the replica
     * reaches the last sampled offset, it drops all samples and reports its data age as unknown.
     */
    FAILING,

    /**
     * Sampling had failed, and now the link is silent too. The lag counts from {@code
     * unreachableNanos}.
     */
    UNREACHABLE
  }

  /**
   * How the replica learned {@code awaitedOffset}, the master offset that it must reach to be
   * caught up.
   */
  private enum Wait {
    /**
     * The replica has connected to its master and must catch up to {@code awaitedOffset}. It does
     * not know how long it has been behind.
     */
    RETURN,
    /**
     * The replica was caught up until a periodic check found the master ahead, at {@code
     * awaitedOffset}. The lag is the time since that check ({@code awaitedNanos}).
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
  private long unreachableNanos;

  /**
   * Creates the tracker. The age of the replica's data is unknown at first.
   *
   * @param limitSeconds supplies the current {@code replica-max-staleness}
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
    if (id != null && !current.equals(history.id()) && history.covers(id, receivedOffset)) {
      // Only a start has changed the ID. The master's may be one that has written nothing yet.
      current = id;
    }
    if (!current.equals(id)) {
      // The replication ID has changed. Drop the old master's offset samples at or after the
      // divergence point. Even a sample exactly at that point is unsafe: a partitioned old master
      // keeps reporting that offset while the new master accepts writes. Such a sample would make
      // our stale data look fresh.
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
   * Called when the master link is up, but querying the master's offset has failed. The replica
   * keeps using its old samples until it reaches the last sampled offset. From then on, it reports
   * its data age as unknown.
   */
  public void samplingFailed() {
    nextHistorySample = null;
    sampling = Sampling.FAILING;
  }

  /** Called when the master neither answers a query nor sends anything on the link. */
  public void masterUnreachable() {
    if (sampling == Sampling.FAILING) {
      sampling = Sampling.UNREACHABLE;
      unreachableNanos = nanoClock.getAsLong();
    }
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
    sampling = Sampling.WORKING;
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
    return lagMillis() > lagLimitMillis();
  }

  /** The lag beyond which the replica is stale. */
  public long lagLimitMillis() {
    long limit = limitSeconds.getAsLong();
    return limit == 0 ? PromotionRule.NO_LIMIT : TimeUnit.SECONDS.toMillis(limit);
  }

  /**
   * Returns the replication lag: the time since this replica last had all of its master's writes.
   * Received writes count even if they are not applied yet.
   *
   * <p>The result is normally an upper bound on the lag. If no bound is known, the result is the
   * time since the replica noticed that it was behind, or {@link #UNBOUNDED} or {@link #UNKNOWN}.
   */
  public long lagMillis() {
    long bound = millisAt(received);
    if (bound == UNKNOWN && nextHistorySample != null) {
      // A full sync is about to replace the current dataset, and no sample tells us how old that
      // dataset is. Treat it as arbitrarily old.
      return UNBOUNDED;
    }
    if (bound != UNKNOWN) {
      return bound;
    }
    if (received >= awaitedOffset) {
      return sampling == Sampling.UNREACHABLE ? millisSince(unreachableNanos) : UNKNOWN;
    }
    return switch (wait) {
      case RETURN -> UNBOUNDED;
      case SAMPLE -> millisSince(awaitedNanos);
    };
  }

  private long millisSince(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(nanoClock.getAsLong() - nanos);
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
   * Returns the (offset, time) samples needed to compute the data's age after a restart, or null on
   * a master. The replica may restart at its applied, fsynced or received offset. So the result has
   * one sample for each of these offsets, plus the newest sample.
   */
  public @Nullable Saved toSave(long durableOffset) {
    List<Mark> marks =
        LongStream.of(applied, durableOffset, received, Long.MAX_VALUE)
            .mapToObj(times::newestUpTo)
            .filter(Objects::nonNull)
            .distinct()
            .toList();
    return id == null ? null : new Saved(id, marks);
  }

  /** Restores the state saved before a restart. Call before the first {@link #updatePosition}. */
  public void restore(Saved saved) {
    id = saved.id();
    saved.marks().forEach(mark -> times.add(mark.offset(), mark.nanos()));
    masterEnd = times.lastOffset();
    await(Wait.RETURN, masterEnd);
  }
}

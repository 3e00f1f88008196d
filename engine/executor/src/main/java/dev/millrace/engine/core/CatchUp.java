package dev.millrace.engine.core;

import dev.millrace.engine.pubsub.OutageReplay;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Knows whether a replica is catching up. The pace of its stream, its AOF rewrites and its
 * subscribers all ask here, and no query changes the state.
 *
 * <p>The target is the master's offset in the latest sample. The replica is <em>near</em> it if it
 * lacks little of it, and the sample is recent.
 *
 * <pre>
 *   CURRENT → BEHIND   a stream begins after a full sync, or not near the target;
 *                      the lag is 3 s or more, and the replica is not near the target
 *   BEHIND → CURRENT   a stream resumes, or a sample arrives, and the replica is near the target;
 *                      there are no samples, and the stream has not paused for 3 s;
 *                      the server becomes a master
 * </pre>
 *
 * <p>Reaching an earlier target ends nothing: the master may have written a lot since that sample.
 * A replica that resumes near the target stays current, so a connection reset in a write peak does
 * not slow it down.
 *
 * <p>Owned by: executor thread.
 */
public final class CatchUp implements OutageReplay {
  /**
   * A replica counts as caught up if its data is younger than this. Even a caught-up replica can
   * appear a second behind, because it samples the master's offset only once a second.
   */
  public static final long CAUGHT_UP_MILLIS = 3000;

  /** 32 MB, an eighth of what the backlog takes for a current replica whose disk is slow. */
  private static final int NEAR_BLOCKS = 32;

  private static final long CAUGHT_UP_NANOS = TimeUnit.MILLISECONDS.toNanos(CAUGHT_UP_MILLIS);

  /** What precedes the stream of a connection. */
  public enum Resync {
    PARTIAL,
    /** The master has written an unknown amount since the handshake's sample. */
    FULL
  }

  private enum State {
    CURRENT,
    BEHIND
  }

  /**
   * The progress of a replica that was stale. It outlasts the staleness, because the last {@code
   * replica-max-staleness} of an outage arrive as fast as the rest.
   */
  private enum Outage {
    NONE,
    /** The replica has not received the master's last known offset. */
    RECEIVING,
    /** A delayed replica has yet to apply what it received, at the speed at which that arrived. */
    APPLYING
  }

  private final DataAge age;
  private final LongSupplier nanoClock;
  private final long nearBytes;
  private State state = State.CURRENT;
  private Outage outage = Outage.NONE;
  private long received;
  private long targetOffset = Long.MAX_VALUE;
  private long targetNanos;
  private long behindNanos;
  private long outageEndOffset;

  /** Begins as current. {@code blockBytes} is the size of a block of the backlog. */
  public CatchUp(DataAge age, LongSupplier nanoClock, int blockBytes) {
    this.age = age;
    this.nanoClock = nanoClock;
    this.nearBytes = (long) NEAR_BLOCKS * blockBytes;
  }

  /** Whether the replica has yet to receive a part of the stream that it has missed. */
  public boolean isInProgress() {
    return state == State.BEHIND;
  }

  @Override
  public boolean isReplayingOutage() {
    return outage != Outage.NONE;
  }

  /** Records the handshake's sample, which {@link #streamBegins} judges. */
  public void onHandshakeSample(DataAge.Sample sample) {
    aimAt(sample);
  }

  /** Called when the stream of a new connection begins. */
  public void streamBegins(Resync after) {
    if (after == Resync.PARTIAL && isNear()) {
      state = State.CURRENT;
    } else {
      fallBehind();
    }
  }

  /** Records a sample taken while the link is up. */
  public void sampled(DataAge.Sample sample) {
    aimAt(sample);
    if (isNear()) {
      state = State.CURRENT;
    }
  }

  /** Called while the stream waits for the replica's disk. */
  public void paused() {
    behindNanos = nanoClock.getAsLong();
  }

  /** Called while the server has no master. */
  public void masterUnset() {
    state = State.CURRENT;
    targetOffset = Long.MAX_VALUE;
  }

  /** Call after {@link DataAge} has changed. */
  public void update(long receivedOffset, long appliedOffset) {
    received = receivedOffset;
    long lagMillis = age.lagMillis();
    if (lagMillis >= CAUGHT_UP_MILLIS && !isNear()) {
      fallBehind();
    } else if (lagMillis == DataAge.UNKNOWN && !isRecent(behindNanos)) {
      state = State.CURRENT;
    }
    updateOutage(appliedOffset);
  }

  private void updateOutage(long applied) {
    if (age.isStale()) {
      outage = Outage.RECEIVING;
    } else if (outage == Outage.RECEIVING && age.lagBytes() == 0) {
      outage = Outage.APPLYING;
      outageEndOffset = received;
    }
    // A full sync or a rollback can lower the offsets.
    if (outage == Outage.APPLYING && applied >= Math.min(outageEndOffset, received)) {
      outage = Outage.NONE;
    }
  }

  private void aimAt(DataAge.Sample sample) {
    targetOffset = sample.position().end();
    // A master that is itself a replica reports how old that offset is, if it knows.
    long ageMillis = Math.clamp(sample.position().endAgeMillis(), 0, CAUGHT_UP_MILLIS);
    targetNanos = sample.askedNanos() - TimeUnit.MILLISECONDS.toNanos(ageMillis);
  }

  private void fallBehind() {
    state = State.BEHIND;
    behindNanos = nanoClock.getAsLong();
  }

  private boolean isNear() {
    return targetOffset - received <= nearBytes && isRecent(targetNanos);
  }

  private boolean isRecent(long nanos) {
    return nanoClock.getAsLong() - nanos < CAUGHT_UP_NANOS;
  }
}

package dev.millrace.engine.following.link;

import dev.millrace.aof.resync.BaseFirstTerms;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * The applied and fsynced offsets that this replica reports to its master.
 *
 * <p>Owned by: executor thread. Any thread may call {@link #ack}.
 */
public final class ReplicaProgress {
  private static final long NOT_AWAITED = Long.MAX_VALUE;
  private static final long AS_APPLIED = -2;

  private final BooleanSupplier acksEveryFsync;
  private volatile long appliedOffset;

  // The fsynced offset; -1 if there is no AOF that a restart would load.
  private volatile long durableOffset = -1;

  // The offset to acknowledge as soon as it is fsynced.
  private long awaited = NOT_AWAITED;
  private boolean ackRequested;
  private volatile boolean isWritable = true;
  private volatile long gapStart = BaseFirstTerms.NO_GAP;

  // The longest wait for the executor since the last ACK.
  private final AtomicLong queuedMillis = new AtomicLong();

  /**
   * Creates a tracker with nothing applied yet.
   *
   * @param acksEveryFsync whether to send an ACK after every fsync, because the master waits for it
   */
  public ReplicaProgress(BooleanSupplier acksEveryFsync) {
    this.acksEveryFsync = acksEveryFsync;
  }

  /** Records the applied offset; returns true if the master has requested an ACK. */
  public boolean applied(long offset) {
    appliedOffset = offset;
    boolean wanted = ackRequested;
    ackRequested = false;
    return wanted;
  }

  /** Records the fsynced offset; returns true if the master is waiting for it. */
  public boolean durable(long offset) {
    boolean hasAdvanced = offset > durableOffset && acksEveryFsync.getAsBoolean();
    durableOffset = offset;
    if (awaited == AS_APPLIED) {
      awaited = appliedOffset;
    }
    boolean isReached = offset >= awaited;
    if (isReached) {
      awaited = NOT_AWAITED;
    }
    return isReached || hasAdvanced;
  }

  /**
   * Records whether this replica could accept writes if it were promoted. Returns true if the value
   * has changed.
   */
  boolean writable(boolean value) {
    boolean before = isWritable;
    isWritable = value;
    return value != before;
  }

  void gap(long start) {
    gapStart = start;
  }

  /** Lets a leader that waits for each ACK tell a slow executor from a long round trip. */
  void queued(long nanos) {
    queuedMillis.accumulateAndGet(TimeUnit.NANOSECONDS.toMillis(nanos), Math::max);
  }

  /** Requests an ACK now, and another once the currently applied offset is fsynced. */
  public void requestAck() {
    ackRequested = true;
    awaited = AS_APPLIED;
  }

  /** Builds the REPLCONF ACK command that reports the applied and fsynced offsets. */
  public String[] ack() {
    List<String> words = new ArrayList<>(List.of("REPLCONF", "ACK", Long.toString(appliedOffset)));
    // These options can be sent to any master, because masters ignore those that they do not know.
    long durable = durableOffset;
    if (durable >= 0) {
      words.addAll(List.of("FACK", Long.toString(durable)));
      long queued = queuedMillis.getAndSet(0);
      if (queued > 0 && acksEveryFsync.getAsBoolean()) {
        words.addAll(List.of("QUEUED", Long.toString(queued)));
      }
    }
    long gap = gapStart;
    if (gap != BaseFirstTerms.NO_GAP) {
      words.addAll(List.of(BaseFirstTerms.GAP_OPTION, Long.toString(gap)));
    }
    if (!isWritable) {
      words.addAll(List.of("WRITABLE", "0"));
    }
    return words.toArray(String[]::new);
  }
}

package dev.millrace.engine.following.queue;

import dev.millrace.backlog.Check;
import dev.millrace.backlog.Cooldown;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.following.delay.Delay;
import dev.millrace.engine.following.stream.MasterStream;
import dev.millrace.engine.persistence.DatasetPosition;
import dev.millrace.engine.persistence.SkipState;
import dev.millrace.engine.persistence.StreamStore;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.recovery.StreamBatch;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the master's stream into the AOF without executing it, up to the offset of a base that then
 * replaces the dataset. If that does not come about, it executes those writes from the AOF, as a
 * delayed replica does. It makes every change of the {@link SkipState}.
 *
 * <p>Owned by: executor thread.
 */
public final class Skipping {
  private static final Logger LOG = LoggerFactory.getLogger(Skipping.class);

  /** For how long a replay waits for an AOF that is full, has failed or is corrupt. */
  private static final long STALL_MILLIS = 5000;

  /** The master's base, which another thread fetches. */
  public interface Base {
    long offset();

    boolean isLoaded();

    /** Makes the loaded base the dataset. Returns null, or the reason why it does not. */
    @Nullable String swap();

    /** Whether the stream waits until the master has answered. */
    boolean isAwaited();

    void cancel();
  }

  /** Where the dataset stands while the stream is skipped. */
  private record Standstill(long appliedOffset, int appliedDatabase)
      implements DatasetPosition.Applied {
    @Override
    public boolean isAtSegmentEnd() {
      return false;
    }
  }

  private final ReplicationStream stream;
  private final DatasetPosition position;
  private final MasterStream applier;
  private final Delay delay;
  private final ReplicaCondition condition;
  private final BooleanSupplier isAofSound;
  private final Cooldown stall = new Cooldown(STALL_MILLIS);
  private final List<Runnable> waiters = new ArrayList<>();

  private @Nullable Base base;
  private Standstill standstill = new Standstill(0, 0);
  private long skippedBytes;
  private long replayedOffset = -1;

  /**
   * Begins without a base.
   *
   * @param isAofSound whether the AOF is being written, and has no corrupt file
   */
  public Skipping(
      StreamStore store,
      MasterStream applier,
      Delay delay,
      ReplicaCondition condition,
      BooleanSupplier isAofSound) {
    this.stream = store.stream();
    this.position = store.position();
    this.applier = applier;
    this.delay = delay;
    this.condition = condition;
    this.isAofSound = isAofSound;
  }

  public SkipState state() {
    return position.skipState();
  }

  long reportedOffset() {
    return position.reportedOffset();
  }

  /** How much of the stream bases have spared this process from executing. */
  long skippedBytes() {
    return skippedBytes;
  }

  private void change(SkipState from, SkipState to) {
    Check.that(state() == from, "skipping cannot go from %s to %s", state(), to);
    position.skipState(to);
  }

  public void ask(Base asked) {
    change(SkipState.NONE, SkipState.ASKING);
    base = asked;
  }

  public void load() {
    change(SkipState.ASKING, SkipState.LOADING);
  }

  /** Stops executing. The stream must not have passed the base. */
  public void skip() {
    change(SkipState.LOADING, SkipState.SKIPPING);
    standstill = new Standstill(stream.offset(), stream.databaseAtEnd());
    position.setDelayed(standstill);
    LOG.info(
        "Storing the stream from offset {} to {} without executing it, and loading the master's base instead",
        stream.offset(),
        base().offset());
  }

  /** Called when the base has joined the AOF, or has failed to. */
  public void adopted() {
    change(SkipState.ADOPTING, SkipState.NONE);
  }

  private Base base() {
    return Objects.requireNonNull(base);
  }

  /** Whether the next batch of the master's stream must wait. */
  boolean holdsStream() {
    return switch (state()) {
      case NONE, ADOPTING -> false;
      case ASKING, LOADING -> base().isAwaited();
      case SKIPPING -> stream.offset() == base().offset();
      case REPLAYING -> true;
    };
  }

  /** Appends the commands of a batch that precede the base. */
  void take(StreamBatch batch) throws IOException {
    int end = batch.endWithin(base().offset() - stream.offset());
    applier.skip(batch, end);
    if (end < batch.end() && stream.offset() < base().offset()) {
      cancel("its offset lies inside a command");
    }
  }

  /** Ends the skipping or the replay, if it is due. Call between commands. */
  void update(long nowMillis) {
    if (state() == SkipState.SKIPPING && stream.offset() == base().offset()) {
      swapIfLoaded();
    } else if (state() == SkipState.REPLAYING) {
      endReplayIfDone(nowMillis);
    }
    if (!waiters.isEmpty() && !state().isBehind()) {
      List<Runnable> due = List.copyOf(waiters);
      waiters.clear();
      due.forEach(Runnable::run);
    }
  }

  private void swapIfLoaded() {
    if (!base().isLoaded() || !stream.hasControlRoom()) {
      return;
    }
    String refusal = base().swap();
    if (refusal != null) {
      cancel(refusal);
      return;
    }
    change(SkipState.SKIPPING, SkipState.ADOPTING);
    position.setDelayed(null);
    long bytes = stream.roll() - standstill.appliedOffset;
    skippedBytes += bytes;
    LOG.info("The master's base has replaced the dataset, so {} bytes were not executed", bytes);
  }

  private void endReplayIfDone(long nowMillis) {
    if (position.offset() != replayedOffset) {
      replayedOffset = position.offset();
      stall.start(nowMillis);
    }
    if (!delay.isCaughtUp()) {
      if (!delay.hasFailed() && (isAofSound.getAsBoolean() || !stall.isOver(nowMillis))) {
        return;
      }
      LOG.error("The AOF cannot supply the writes that were skipped, so a full sync follows");
      condition.diverged();
    }
    delay.end();
    replayedOffset = -1;
    change(SkipState.REPLAYING, SkipState.NONE);
  }

  /** Ends an attempt whose master has no base that would pay. */
  public void decline() {
    base().cancel();
    change(SkipState.ASKING, SkipState.NONE);
  }

  /** Gives up the base, unless it has become the dataset. */
  public void cancel(String reason) {
    SkipState from = state();
    if (from == SkipState.NONE || from == SkipState.ADOPTING || from == SkipState.REPLAYING) {
      return;
    }
    base().cancel();
    LOG.info("Executing the stream instead of loading the master's base: {}", reason);
    position.setDelayed(null);
    boolean hasSkipped = from == SkipState.SKIPPING && standstill.appliedOffset < stream.offset();
    change(from, hasSkipped ? SkipState.REPLAYING : SkipState.NONE);
    if (hasSkipped) {
      LOG.info("The writes that were skipped are now applied from the AOF, without a delay");
      delay.replayFrom(standstill.appliedOffset, standstill.appliedDatabase);
    } else if (from == SkipState.SKIPPING) {
      // A SELECT may have run whose transaction was then refused.
      applier.restart();
    }
  }

  /** Runs a task in a later {@link #update}, once the dataset has all that the AOF has. */
  public void whenApplied(Runnable then) {
    waiters.add(then);
  }
}

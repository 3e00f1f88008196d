package dev.millrace.engine.core;

import dev.millrace.backlog.Check;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The current stage of a shutdown. {@code server/ServerLifecycle} advances it, and the subsystems
 * read it.
 *
 * <p>Owned by: executor thread; any thread may read it.
 */
public final class ShutdownProgress {
  /** The stages, in their usual order. */
  public enum Stage {
    SERVING,
    AWAITS_REPLICAS,
    /** Waiting for the check that the AOF files still exist and are intact. */
    AWAITS_CHECK,
    /**
     * Waiting for a final base snapshot to be written to the AOF, for example because the AOF does
     * not hold the whole dataset.
     */
    AWAITS_BASE,
    /**
     * Waiting for the current executor loop iteration and any running snapshot to end, so that the
     * final save can start. A running snapshot cannot serve as the final save, because it lacks the
     * latest writes.
     */
    AWAITS_SAVE,
    SAVING,
    EXITING
  }

  private final AtomicLong steps = new AtomicLong();
  private volatile Stage stage = Stage.SERVING;

  /** Records that the shutdown is making progress. May be called from any thread. */
  public void step() {
    steps.incrementAndGet();
  }

  /** A counter incremented by each stage change and each {@link #step}. */
  public long steps() {
    return steps.get();
  }

  public Stage stage() {
    return stage;
  }

  public boolean isInProgress() {
    return stage != Stage.SERVING;
  }

  /** Whether a shutdown is under way that may still fail or be aborted. */
  public boolean isWaiting() {
    Stage current = stage;
    return current != Stage.SERVING && current != Stage.EXITING;
  }

  /** Advances to the next stage, or returns to {@link Stage#SERVING}. */
  public void enter(Stage next) {
    Check.that(stage != Stage.EXITING, "an exit cannot be undone");
    Check.that(
        isInProgress() || next == Stage.AWAITS_REPLICAS, "a shutdown begins with the replicas");
    if (next != stage) {
      step();
    }
    stage = next;
  }
}

package dev.millrace.engine.core;

import dev.millrace.backlog.Check;
import java.util.concurrent.atomic.AtomicLong;

/**
 * How far a shutdown has come. The rules in {@code server/ServerLifecycle} advance it, and the
 * subsystems read it.
 *
 * <p>Owned by: executor thread; any thread may read it.
 */
public final class ShutdownProgress {
  /** The stages, in their usual order. */
  public enum Stage {
    SERVING,
    AWAITS_REPLICAS,
    /** For the check that the AOF's files are still there and intact. */
    AWAITS_CHECK,
    /** For a base with keys that the AOF lacks. */
    AWAITS_BASE,
    /** For the end of the round, and of any other snapshot, which lacks the latest writes. */
    AWAITS_SAVE,
    SAVING,
    EXITING
  }

  private final AtomicLong steps = new AtomicLong();
  private volatile Stage stage = Stage.SERVING;

  /** Notes that the shutdown is getting on. Any thread. */
  public void step() {
    steps.incrementAndGet();
  }

  /** A number that grows with each stage and each {@link #step}. */
  public long steps() {
    return steps.get();
  }

  public Stage stage() {
    return stage;
  }

  public boolean isUnderWay() {
    return stage != Stage.SERVING;
  }

  /** Whether a shutdown is under way that may still fail or be aborted. */
  public boolean isWaiting() {
    Stage now = stage;
    return now != Stage.SERVING && now != Stage.EXITING;
  }

  /** Moves on, or back to {@link Stage#SERVING}. */
  public void enter(Stage next) {
    Check.that(stage != Stage.EXITING, "an exit cannot be undone");
    Check.that(
        isUnderWay() || next == Stage.AWAITS_REPLICAS, "a shutdown begins with the replicas");
    if (next != stage) {
      step();
    }
    stage = next;
  }
}

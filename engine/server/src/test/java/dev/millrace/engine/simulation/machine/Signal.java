package dev.millrace.engine.simulation.machine;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/** A wait queue for simulated threads that block in a system call. */
public final class Signal {
  public static final long FOREVER = Long.MAX_VALUE / 2;

  private final Scheduler scheduler;
  private final List<Fiber> waiting = new ArrayList<>();

  Signal(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  /** Makes the waiting threads check their conditions. */
  public void raise() {
    waiting.forEach(scheduler::resume);
  }

  /** Simulates a non-blocking call, which still takes time and lets other threads run. */
  public void yieldCore() {
    scheduler.yieldCore();
  }

  /**
   * Blocks until the condition holds or the timeout expires. Returns whether the condition holds.
   */
  public boolean await(BooleanSupplier condition, long nanos) {
    long endNanos = scheduler.nanos() + nanos;
    while (!condition.getAsBoolean()) {
      if (scheduler.nanos() >= endNanos) {
        return false;
      }
      Fiber fiber = scheduler.current();
      waiting.add(fiber);
      scheduler.suspend(endNanos - scheduler.nanos());
      waiting.remove(fiber);
    }
    return true;
  }
}

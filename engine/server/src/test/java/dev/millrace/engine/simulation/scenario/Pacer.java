package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.simulation.machine.World;
import java.time.Duration;
import java.util.List;

/** Schedules actions within the fault injection period, which ends at {@code endNanos}. */
record Pacer(World world, long endNanos) {
  boolean goesOn() {
    return world.nanos() < endNanos;
  }

  /**
   * Returns a pacer that ends after {@code duration}, or when this pacer ends if that is sooner.
   */
  Pacer atMost(Duration duration) {
    return new Pacer(world, Math.min(endNanos, world.nanos() + duration.toNanos()));
  }

  /** Sleeps for the given duration, but not beyond {@code endNanos}. */
  void sleep(Duration duration) {
    world.sleep(Duration.ofNanos(Math.clamp(endNanos - world.nanos(), 1, duration.toNanos())));
  }

  /** Runs randomly chosen actions, one at a time, until {@code endNanos}. */
  void repeat(List<Runnable> actions, Draw draw) {
    int meanMillis = draw.scale(500, 8000);
    for (sleep(pause(meanMillis, draw)); goesOn(); sleep(pause(meanMillis, draw))) {
      draw.of(actions).run();
    }
  }

  private static Duration pause(int meanMillis, Draw draw) {
    return Duration.ofMillis(draw.between(1, 2 * meanMillis));
  }
}

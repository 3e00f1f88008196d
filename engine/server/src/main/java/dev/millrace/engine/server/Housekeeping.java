package dev.millrace.engine.server;

import dev.millrace.backlog.Cooldown;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.Slice;
import java.util.List;

/**
 * The executor's periodic jobs. Some run on every tick, ten times a second, and the rest once a
 * second. DEBUG can pause all of them.
 *
 * <p>Owned by: executor thread.
 */
final class Housekeeping implements Periodic {
  private static final long SECOND_MILLIS = 1_000;

  private final List<Periodic> atEachTick;
  private final List<Periodic> onceASecond;
  private boolean paused;
  private final Cooldown second = new Cooldown(SECOND_MILLIS);

  /** Jobs run in list order. */
  Housekeeping(List<Periodic> atEachTick, List<Periodic> onceASecond) {
    this.atEachTick = List.copyOf(atEachTick);
    this.onceASecond = List.copyOf(onceASecond);
  }

  /** Pauses or resumes all jobs. */
  void paused(boolean on) {
    paused = on;
  }

  /** Wraps a background task so that it is paused together with the periodic jobs. */
  Slice unlessPaused(Slice work) {
    return nowMillis -> !paused && work.run(nowMillis);
  }

  @Override
  public void tick(long nowMillis) {
    if (paused) {
      return;
    }
    for (Periodic each : atEachTick) {
      each.tick(nowMillis);
    }
    if (!second.restartIfOver(nowMillis)) {
      return;
    }

    for (Periodic each : onceASecond) {
      each.tick(nowMillis);
    }
  }
}

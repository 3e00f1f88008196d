package dev.millrace.engine.core;

import dev.millrace.engine.pipeline.Periodic;

/**
 * Initializes Lua shortly after startup, ideally after the first clients are served and before the
 * first script arrives.
 *
 * <p>Owned by: executor thread.
 */
final class LuaPreloader implements Periodic {
  private static final long DELAY_MILLIS = 2_000;

  private final Runnable prepare;
  private final long startedMillis;
  private boolean done;

  LuaPreloader(Runnable prepare, long startedMillis) {
    this.prepare = prepare;
    this.startedMillis = startedMillis;
  }

  @Override
  public void tick(long nowMillis) {
    if (!done && nowMillis - startedMillis >= DELAY_MILLIS) {
      done = true;
      prepare.run();
    }
  }
}

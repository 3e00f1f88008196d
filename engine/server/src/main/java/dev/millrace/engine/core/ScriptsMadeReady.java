package dev.millrace.engine.core;

import dev.millrace.engine.pipeline.Periodic;

/**
 * Has Lua be made ready once the server has run for a while: by then the first clients are served,
 * and the first script has yet to come.
 *
 * <p>Owned by: executor thread.
 */
final class ScriptsMadeReady implements Periodic {
  private static final long AFTER_MILLIS = 2_000;

  private final Runnable prepare;
  private final long startedMillis;
  private boolean done;

  ScriptsMadeReady(Runnable prepare, long startedMillis) {
    this.prepare = prepare;
    this.startedMillis = startedMillis;
  }

  @Override
  public void tick(long nowMillis) {
    if (!done && nowMillis - startedMillis >= AFTER_MILLIS) {
      done = true;
      prepare.run();
    }
  }
}

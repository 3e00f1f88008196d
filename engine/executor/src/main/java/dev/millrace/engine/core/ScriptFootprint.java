package dev.millrace.engine.core;

import dev.millrace.engine.admin.info.ScriptMemory;
import dev.millrace.engine.command.script.Libraries;
import dev.millrace.engine.command.script.Scripts;
import dev.millrace.engine.pipeline.Periodic;

/**
 * Tracks the memory used by scripts and function libraries, part of which counts toward {@code
 * maxmemory}.
 *
 * <p>Owned by: executor thread.
 */
public final class ScriptFootprint implements Periodic {
  private final Scripts scripts;
  private final Libraries libraries;
  private long countedBytes;

  public ScriptFootprint(Scripts scripts, Libraries libraries) {
    this.scripts = scripts;
    this.libraries = libraries;
  }

  /** Refreshes the cached byte count. */
  @Override
  public void tick(long nowMillis) {
    countedBytes = scripts.cacheBytes() + libraries.cacheBytes();
  }

  /**
   * The script and function memory that counts toward {@code maxmemory}. The value is cached at
   * each timer tick, so it is cheap enough to read on every command.
   */
  public long countedBytes() {
    return countedBytes;
  }

  /** Computes the full, current statistics. */
  public ScriptMemory current() {
    return new ScriptMemory(
        scripts.count(),
        scripts.cacheBytes(),
        scripts.luaBytes(),
        libraries.libraryCount(),
        libraries.functionCount(),
        libraries.cacheBytes(),
        libraries.luaBytes());
  }
}

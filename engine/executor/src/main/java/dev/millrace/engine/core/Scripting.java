package dev.millrace.engine.core;

import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.once.OnceCommand;
import dev.millrace.engine.command.script.Libraries;
import dev.millrace.engine.command.script.ScriptEngine;
import dev.millrace.engine.command.script.ScriptRunner;
import dev.millrace.engine.command.script.Scripts;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.MemorySettings;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.pipeline.Periodic;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;

/**
 * Lua for one dataset: the engine, cached scripts and function libraries.
 *
 * <p>Owned by: the thread that owns the dataset.
 */
public final class Scripting implements AutoCloseable {
  private final ScriptEngine engine;
  private final Scripts scripts;
  private final Libraries libraries;
  private final ScriptFootprint footprint;
  private final OnceCommand once;

  /**
   * Creates an empty script cache. Also registers a callback that loads the function libraries
   * found in RDB files.
   */
  public Scripting(Config config, CommandTable commands, Dataset dataset) {
    Supplier<ScriptRunner> runner = () -> dataset.dispatching.current().scripts();
    engine =
        new ScriptEngine(
            dataset.environment,
            commands,
            dataset.replies,
            runner,
            config.server.busyReplyThreshold::value,
            () -> libraryDirectories(config));
    scripts = new Scripts(engine);
    libraries = new Libraries(engine);
    footprint = new ScriptFootprint(scripts, libraries);
    once = new OnceCommand(commands, dataset.replies, runner, () -> mayEvict(config.memory));
    dataset.onLibrary(source -> libraries.load(source, true));
  }

  public ScriptEngine engine() {
    return engine;
  }

  Scripts scripts() {
    return scripts;
  }

  public Libraries libraries() {
    return libraries;
  }

  public ScriptFootprint footprint() {
    return footprint;
  }

  /**
   * Returns the handler of {@code MILLRACE ONCE} (idempotent retries). It belongs here because it
   * runs its nested command the same way that a script runs commands.
   */
  public OnceCommand once() {
    return once;
  }

  /**
   * Returns the job that initializes Lua soon after startup, so that the first script need not
   * wait.
   */
  public Periodic warmUp(long startedMillis) {
    return new LuaPreloader(scripts::prepare, startedMillis);
  }

  private static boolean mayEvict(MemorySettings settings) {
    return settings.maxmemory.value() != 0
        && !settings.maxmemoryPolicy.text().equals(EvictionPolicy.NOEVICTION.configName());
  }

  /**
   * Directories, in order of preference, for a temporary copy of the Lua library if it cannot be
   * loaded from memory.
   */
  private static List<Path> libraryDirectories(Config config) {
    return List.of(
        Path.of(System.getProperty("java.io.tmpdir", "/tmp")), config.persistence.directory());
  }

  @Override
  public void close() {
    scripts.close();
    libraries.close();
    engine.close();
    once.close();
  }
}

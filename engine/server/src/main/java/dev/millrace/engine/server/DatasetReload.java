package dev.millrace.engine.server;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.script.Libraries;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.recovery.DatasetLoader;
import dev.millrace.engine.recovery.LoadProgress;
import dev.millrace.engine.recovery.RedisLog;
import java.io.IOException;

/**
 * Loads the dataset again from what is on disk, on the executor's thread, which does nothing else
 * meanwhile.
 *
 * <p>Owned by: executor thread.
 */
final class DatasetReload {
  private final Config config;
  private final Dataset dataset;
  private final Libraries libraries;
  private final CommandTable commands;
  private final DatasetLoader loader;

  DatasetReload(Core core) {
    this.config = core.config();
    this.dataset = core.dataset();
    this.libraries = core.scripts().libraries();
    this.commands = core.commands();
    this.loader = new DatasetLoader(config, dataset, commands, LoadProgress.NONE);
  }

  /** What is loaded brings its libraries, and nothing else stays. */
  void forget() {
    dataset.keyspace.flush(false);
    libraries.flush();
  }

  /**
   * Adds what the RDB file holds.
   *
   * @param merge whether a library that is there already gives way to the file's
   */
  void addRdb(boolean merge) throws IOException {
    loader.loadRdbFile(dataset.clock.refresh(), source -> libraries.load(source, merge));
  }

  /** Has what a redis-server has left take the place of what there is. */
  void take(RedisLog log) throws IOException {
    forget();
    log.load(config, dataset, commands, LoadProgress.NONE);
  }

  /** The same of our log, up to an offset. */
  void take(SegmentedLog log, long to) throws IOException {
    forget();
    loader.rebuild(log, to);
  }
}

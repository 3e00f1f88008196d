package dev.millrace.engine.server;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.script.Libraries;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.keyspace.LocalExpiries;
import dev.millrace.engine.recovery.DatasetLoader;
import dev.millrace.engine.recovery.LoadProgress;
import dev.millrace.engine.recovery.RedisLog;
import java.io.IOException;

/**
 * Reloads the dataset from disk, blocking the executor meanwhile.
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

  /** Deletes all keys and function libraries; the reload restores both. */
  private void clear() {
    dataset.keyspace.flush(false);
    libraries.flush();
  }

  /**
   * Loads the RDB file.
   *
   * @param flush whether to delete the current data first
   * @param merge whether the file's libraries replace existing ones
   */
  void loadRdb(boolean flush, boolean merge) throws IOException {
    LocalExpiries own = new LocalExpiries(dataset.keyspace);
    if (flush) {
      clear();
    }
    try {
      loader.loadRdbFile(source -> libraries.load(source, merge));
    } finally {
      own.restore();
    }
  }

  /** Replaces the dataset with the contents of a redis-server AOF. */
  void replaceWith(RedisLog log) throws IOException {
    clear();
    log.load(config, dataset, commands, LoadProgress.NONE);
  }

  /**
   * Discards the dataset, and rebuilds it by replaying this server's AOF up to the given offset.
   */
  void replaceWith(SegmentedLog log, long to) throws IOException {
    clear();
    loader.rebuild(log, to);
  }
}

package dev.millrace.engine.server;

import dev.millrace.aof.BaseInfo;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.keyspace.LazyFree;
import dev.millrace.engine.part.ServerParts;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An earlier state of our dataset, made again from a base and the log after it beside the one that
 * is served. Its commands are its own, and so are their scripts: nobody hears of what they do.
 *
 * <p>Owned by: the thread that makes it.
 */
final class PastDataset implements AutoCloseable {
  private final Config config;
  private final Dataset dataset;
  private final CommandTable commands = new CommandTable();
  private final ScriptParts scripts;

  /**
   * None yet.
   *
   * @param policy how entries note their use, as the served ones do
   */
  PastDataset(Config config, ServerParts parts, EvictionPolicy policy) {
    this.config = config;
    dataset = new Dataset(config, new Clients());
    dataset.keyspace.evictionPolicy(policy);
    scripts =
        new ScriptParts(
            config,
            commands,
            dataset.replies,
            () -> Objects.requireNonNull(dataset.replaying).scripts());
    dataset.onLibrary = source -> scripts.libraries.load(source, true);
    LogCommands.declare(commands, config, dataset, scripts, parts);
  }

  /** How much memory its keys take. */
  long usedBytes() {
    return dataset.memory.usedBytes();
  }

  /**
   * Loads the base, or nothing where the log has its stream from the beginning, and applies the log
   * after it.
   *
   * @return the database that is selected at {@code to}
   */
  int load(SegmentedLog log, @Nullable BaseInfo base, long to, Startup.Progress progress)
      throws IOException {
    int database = Startup.rebuild(config, dataset, commands, log, base, to, progress);
    // What was deleted on the way is freed in slices, for which there is nobody where it goes.
    LazyFree deleted = dataset.keyspace.lazyFree();
    while (!deleted.isIdle()) {
      deleted.slice(Long.MAX_VALUE);
    }
    return database;
  }

  /** The commands that a log can hold. */
  CommandTable commands() {
    return commands;
  }

  /** What was loaded. */
  Dataset dataset() {
    return dataset;
  }

  /** The function libraries there are now. */
  List<byte[]> libraries() {
    return scripts.libraries.sources();
  }

  /** Hands all keys over; none is left. */
  void moveTo(IncomingDataset next) {
    dataset.memory.handOver();
    next.keyspace.exchange(dataset.keyspace);
  }

  @Override
  public void close() {
    scripts.close();
    dataset.close();
  }
}

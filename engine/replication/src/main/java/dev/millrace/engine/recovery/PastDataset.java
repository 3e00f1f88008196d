package dev.millrace.engine.recovery;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.read.ReplayTarget;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.core.Defragmentation;
import dev.millrace.engine.core.Scripting;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.LazyFree;
import dev.millrace.engine.snapshot.KeyspaceLoader;
import dev.millrace.engine.snapshot.RdbEntry;
import dev.millrace.engine.snapshot.RdbReader;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An earlier state of the dataset, rebuilt from the AOF and kept separate from the live dataset. It
 * has its own command table and scripts, which propagate nothing and notify no clients.
 *
 * <p>Owned by: the thread that creates it.
 */
public final class PastDataset implements AutoCloseable {
  private final Config config;
  private final Dataset dataset;
  private final CommandTable commands = new CommandTable();
  private final Scripting scripts;
  private boolean isBroken;

  /**
   * Creates an empty dataset.
   *
   * @param policy the live dataset's eviction policy, so that entries track access the same way
   */
  public PastDataset(Config config, PluginCommands plugins, EvictionPolicy policy) {
    this(Environment.SYSTEM, config, plugins, policy);
  }

  public PastDataset(
      Environment environment, Config config, PluginCommands plugins, EvictionPolicy policy) {
    this.config = config;
    dataset = new Dataset(environment, config, new Clients());
    dataset.keyspace.evictionPolicy(policy);
    dataset.keyspace.defrag().policy(Defragmentation.policyOf(config.memory));
    scripts = new Scripting(config, commands, dataset);
    LogCommands.declare(commands, config, dataset, scripts, plugins);
  }

  /** The memory used by this dataset's keys and values. */
  public long usedBytes() {
    return dataset.memory.usedBytes();
  }

  /**
   * Loads the base snapshot and replays the AOF up to offset {@code to}. With a null base, replays
   * from the start of the stream.
   *
   * @return the database selected at {@code to}
   */
  public int load(SegmentedLog log, @Nullable BaseInfo base, long to, LoadProgress progress)
      throws IOException {
    int database = new DatasetLoader(config, dataset, commands, progress).rebuild(log, base, to);
    // Finish lazy freeing now, because this dataset has no executor to do it in the background.
    LazyFree deleted = dataset.keyspace.lazyFree();
    while (!deleted.isIdle()) {
      deleted.slice(Long.MAX_VALUE);
    }
    return database;
  }

  /** Supplies a replication stream. */
  @FunctionalInterface
  public interface Commands {
    /** Passes the whole stream to {@code target}, in order. */
    void replayInto(ReplayTarget target) throws IOException;

    /** Called when one of its commands is about to be executed or queued. */
    default void beforeCommand() {}
  }

  /**
   * Loads the keys that match {@code wanted} from the base snapshot, if any, then replays {@code
   * stream}. No key expires.
   *
   * @return how many commands depended on the clock, and had no time in {@code times}
   */
  public long load(
      @Nullable Path base, Predicate<RdbEntry> wanted, ReplayTimes times, Commands stream)
      throws IOException {
    long[] undated = {0};
    LoadProgress progress =
        new LoadProgress() {
          @Override
          public void read(long bytes) {}

          @Override
          public void afterEach() {
            stream.beforeCommand();
          }
        };
    new DatasetLoader(config, dataset, commands, progress)
        .replay(
            commands,
            replay -> {
              if (base != null) {
                KeyspaceLoader loader =
                    new KeyspaceLoader(dataset.keyspace)
                        .ofStoredBase()
                        .only(wanted)
                        .onFunctionLibrary(dataset::loadLibrary);
                try (FileChannel file = FileChannel.open(base);
                    RdbReader reader = new RdbReader(file, dataset.keyspace.databases(), true)) {
                  reader.read(loader);
                }
                dataset.internal.select(RdbAux.selectedDatabase(loader.aux()));
              }
              replay.timesFrom(times);
              stream.replayInto(replay);
              undated[0] = replay.undated();
            });
    dataset.keyspace.expiryMode(ExpiryMode.IGNORE);
    return undated[0];
  }

  /** The commands that an AOF can contain. */
  public CommandTable commands() {
    return commands;
  }

  public Dataset dataset() {
    return dataset;
  }

  /** The source code of the loaded function libraries. */
  public List<byte[]> libraries() {
    return scripts.libraries().sources();
  }

  /** Moves all keys to {@code next}. */
  public void moveTo(Keyspace next) {
    dataset.memory.handOver();
    next.exchange(dataset.keyspace);
  }

  /** Declares that a load has stopped in the middle of a change. Only {@link #close} may follow. */
  public void markBroken() {
    isBroken = true;
  }

  @Override
  public void close() {
    scripts.close();
    if (isBroken) {
      dataset.abandon();
    } else {
      dataset.close();
    }
  }
}

package dev.millrace.engine.recovery;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.zstd.UndecodableException;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.keyspace.UserData;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.pipeline.Statistics;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.snapshot.KeyspaceLoader;
import dev.millrace.engine.snapshot.RdbFormatException;
import dev.millrace.engine.snapshot.RdbReadAhead;
import dev.millrace.engine.snapshot.RdbReader;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fills a dataset from disk: from an RDB file, or from a base and the AOF after it.
 *
 * <p>Owned by: the thread that owns the dataset.
 */
public final class DatasetLoader {
  private static final Logger LOG = LoggerFactory.getLogger(DatasetLoader.class);

  private final Environment environment;
  private final Config config;
  private final Dataset dataset;
  private final CommandTable commands;
  private final LoadProgress progress;

  /** Supplies the input of a replay. */
  @FunctionalInterface
  interface ReplaySource {
    /**
     * Loads the base snapshot, if any, and then passes the following commands to {@code replay}.
     */
    void replayInto(LogReplay replay) throws IOException;
  }

  /**
   * The result of loading an RDB.
   *
   * @param bytes the RDB's length; more data may follow in the same file
   */
  record LoadedRdb(KeyspaceLoader loader, long bytes) {}

  /**
   * Creates a loader for a dataset. The handlers in the command table must operate on that same
   * dataset.
   */
  public DatasetLoader(
      Config config, Dataset dataset, CommandTable commands, LoadProgress progress) {
    this.environment = dataset.environment;
    this.config = config;
    this.dataset = dataset;
    this.commands = commands;
    this.progress = progress;
  }

  /**
   * Loads the newest base snapshot of {@code log} and replays the AOF up to offset {@code to}.
   *
   * <p>{@link LogReplay.Origin} says what happens to a write that cannot be executed.
   *
   * @return the database selected at {@code to}
   */
  public int rebuild(SegmentedLog log, long to) throws IOException {
    List<BaseInfo> bases = log.bases();
    return rebuild(log, bases.isEmpty() ? null : bases.getFirst(), to, true);
  }

  /**
   * Rebuilds from the given base, or from the start of the stream if {@code from} is null.
   *
   * @throws UnsupportedCommandException if a write cannot be applied
   */
  int rebuild(SegmentedLog log, @Nullable BaseInfo from, long to) throws IOException {
    return rebuild(log, from, to, false);
  }

  private int rebuild(SegmentedLog log, @Nullable BaseInfo from, long to, boolean isOwn)
      throws IOException {
    long started = environment.nanoTime();
    return replay(
        commands,
        replay -> {
          if (isOwn) {
            boolean isReplica = config.replication.replicaof.value().isSet();
            replay.readAs(isReplica ? LogReplay.Origin.REPLICA : LogReplay.Origin.MASTER);
          }
          long keys = 0;
          long baseBytes = from == null ? 0 : from.bytes();
          if (from != null) {
            if (config.persistence.rdbchecksum.value()) {
              log.checks().checkBeforeLoading(from);
            }
            KeyspaceLoader base =
                load(from.path(), dataset::loadLibrary, progress, KeyspaceLoader::ofStoredBase)
                    .loader();
            keys = base.keysLoaded();
            // Restore the selected database. A stream received from a master may have no SELECT
            // after the base snapshot.
            dataset.internal.select(RdbAux.selectedDatabase(base.aux()));
          }
          replay.onProgress(bytes -> progress.read(baseBytes + bytes));
          replay.timesFrom(
              log.isInMemory() ? ReplayTimes.NONE : new WriteTimesFile(log.directory()));
          log.replay(from == null ? log.held().start() : from.offset(), to, replay);
          if (isOwn) {
            log.stockBarrier().misreadAt(replay.misreadOffset());
          }
          if (replay.skipped() > 0) {
            LOG.warn("Unsupported commands skipped in the AOF: {}", replay.skipped());
            progress.skippedWrite();
          }
          if (replay.undated() > 0) {
            LOG.warn(
                "The AOF does not record when {} commands were written that depend on the clock,"
                    + " such as those with the relative TTLs of Redis before 7.0. Their keys may"
                    + " expire late, and expired ones may be back. Run BGREWRITEAOF, so that no"
                    + " later start replays them",
                replay.undated());
          }
          LOG.info(
              "recovered {} keys from the base and {} commands ({} bytes) from the AOF"
                  + " in {} ms",
              keys,
              replay.commands(),
              replay.bytes(),
              (environment.nanoTime() - started) / 1_000_000);
        });
  }

  /**
   * Replays an AOF.
   *
   * @param lookup resolves the command names used in that AOF
   * @return the database selected at its end
   */
  int replay(CommandLookup lookup, ReplaySource source) throws IOException {
    // Do not expire keys by the clock during replay; the AOF contains their deletions.
    ExpiryMode before = dataset.keyspace.expiryMode();
    dataset.keyspace.expiryMode(ExpiryMode.IGNORE);
    Dispatcher dispatcher =
        new Dispatcher(
            environment,
            dataset.call,
            dataset.effects,
            Effects.Sink.NONE,
            new Statistics(),
            List.of(),
            List.of());
    dataset.dispatching.setReplaying(dispatcher);
    int database;
    try (dispatcher;
        LogReplay replay =
            new LogReplay(
                dispatcher,
                dataset.internal,
                lookup,
                dataset.keyspace,
                dataset.clock,
                progress::afterEach)) {
      source.replayInto(replay);
    } finally {
      database = dataset.internal.database();
      dataset.internal.select(0);
      commands.all().forEach(command -> command.statistics().reset());
      dataset.dispatching.setReplaying(null);
      dataset.keyspace.expiryMode(before);
    }
    dataset.keyspace.skipped().logTotals();

    return database;
  }

  /**
   * Loads the file of {@code dbfilename}.
   *
   * @param onLibrary takes the source of each function library
   * @return the length of the RDB, without any bytes after it; 0 if the file does not exist
   */
  public long loadRdbFile(Consumer<byte[]> onLibrary) throws IOException {
    Path file = config.persistence.rdbFile();
    if (!Files.exists(file)) {
      return 0;
    }
    long started = environment.nanoTime();

    LoadedRdb rdb = load(file, onLibrary, progress, UnaryOperator.identity());
    KeyspaceLoader loaded = rdb.loader();
    if (Files.size(file) > rdb.bytes()) {
      LOG.warn(
          "Ignoring {} bytes after the end of the RDB in {}", Files.size(file) - rdb.bytes(), file);
    }
    dataset.keyspace.skipped().logTotals();
    OldRedis.warnIfWriterOf(loaded.aux());
    if (loaded.hasSkipped()) {
      OriginalRdb.keep(file);
    }
    LOG.info(
        "loaded {} keys from {} in {} ms",
        loaded.keysLoaded(),
        file,
        (environment.nanoTime() - started) / 1_000_000);
    return rdb.bytes();
  }

  /** Loads a file's RDB preamble. */
  LoadedRdb loadBase(Path file, LoadProgress fileProgress) throws IOException {
    return load(file, dataset::loadLibrary, fileProgress, UnaryOperator.identity());
  }

  private LoadedRdb load(
      Path file,
      Consumer<byte[]> onLibrary,
      LoadProgress fileProgress,
      UnaryOperator<KeyspaceLoader> origin)
      throws IOException {
    dataset.clock.refresh();
    KeyspaceLoader loader =
        origin
            .apply(new KeyspaceLoader(dataset.keyspace))
            .countingExpiredAt(dataset.clock.wallMillis())
            .reservingFor(Files.size(file))
            .onFunctionLibrary(onLibrary)
            .afterEachKey(fileProgress::afterEach);
    boolean checksum = config.persistence.rdbchecksum.value();
    long bytes;
    // In any other mode, a replica would take each TTL for one that it must enforce itself.
    ExpiryMode before = dataset.keyspace.expiryMode();
    dataset.keyspace.expiryMode(ExpiryMode.IGNORE);
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
        RdbReadAhead ahead =
            new RdbReadAhead(
                environment, channel, checksum, dataset.keyspace.hashing(), fileProgress::read);
        RdbReader reader = new RdbReader(ahead, dataset.keyspace.databases(), checksum)) {
      reader.read(loader);
      bytes = reader.offset();
      if (ahead.isCompressed()) {
        if (reader.trailingBytes().hasRemaining() || !ahead.isAtEnd()) {
          throw new RdbFormatException("unexpected bytes after the compressed RDB", bytes);
        }
        bytes = channel.size();
      }
    } catch (CommandError e) {
      throw new IOException(
          file
              + " contains a function library that cannot be loaded: "
              + UserData.forLog(e.reply()));
    } catch (RdbFormatException | UndecodableException e) {
      throw new IOException(file + ": " + e.getMessage(), e);
    } finally {
      dataset.keyspace.expiryMode(before);
    }

    // Do not report expired keys as loaded, because clients cannot see them. They stay in memory
    // only until their DEL is propagated.
    long visible = loader.keysLoaded() - loader.keysExpired();
    dataset.loaded(visible, loader.keysExpired());
    return new LoadedRdb(loader, bytes);
  }
}

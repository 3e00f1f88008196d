package dev.millrace.engine.startup;

import dev.millrace.aof.BaseDraft;
import dev.millrace.aof.BaseInfo;
import dev.millrace.aof.Recovery;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.files.DirectoryLock;
import dev.millrace.aof.integrity.AnnotatedLogException;
import dev.millrace.aof.resync.ResyncEntry;
import dev.millrace.aof.zstd.Envelope;
import dev.millrace.aof.zstd.EnvelopeReader;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.core.PausedExpiry;
import dev.millrace.engine.following.DelayAtStart;
import dev.millrace.engine.following.Following;
import dev.millrace.engine.persistence.ChannelCopy;
import dev.millrace.engine.persistence.DiskLogSettings;
import dev.millrace.engine.persistence.LogDirectories;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.recovery.DatasetLoader;
import dev.millrace.engine.recovery.LoadProgress;
import dev.millrace.engine.recovery.RdbAux;
import dev.millrace.engine.recovery.RedisLog;
import dev.millrace.engine.snapshot.KeyspaceLoader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the start found on disk: where the stream goes on, known before the dataset is loaded.
 *
 * <p>With a log: its newest base, then the stream after it. Without one, and also when the log is
 * on but holds nothing yet: the RDB file, if there is one, which the log then begins with. With one
 * of a redis-server: that one, see {@link RedisLogImport}.
 *
 * @param log the log to go on with; null with {@code appendonly no}, and until a redis-server's is
 *     taken over
 * @param redisLog the log of a redis-server that is to be taken over
 * @param history the IDs the stream goes under
 * @param offset replication offset the stream goes on from
 * @param database what is selected in the stream where the RDB file was written
 * @param resyncs the resync decisions of earlier starts
 */
public record Startup(
    @Nullable SegmentedLog log,
    @Nullable RedisLog redisLog,
    ReplicationHistory history,
    long offset,
    int database,
    List<ResyncEntry> resyncs) {
  private static final Logger LOG = LoggerFactory.getLogger(Startup.class);

  /**
   * Looks at what the directory holds, and mends what a crash has left. When that fails, {@code
   * directories} are given back.
   */
  public static Startup find(Environment environment, Config config, LogDirectories directories)
      throws IOException {
    boolean found = false;
    try {
      Startup startup = look(environment, config, directories);
      found = true;
      return startup;
    } finally {
      if (!found) {
        directories.close();
      }
    }
  }

  /**
   * Continues the AOF that was found. Clients get -LOADING from here on.
   *
   * @param serveOthers answers clients between the steps of the load
   * @return the load of the dataset, for the executor to run
   */
  public StartLoading resume(
      Core core,
      Storage storage,
      Following following,
      PausedExpiry pausedExpiry,
      Runnable serveOthers)
      throws IOException {
    if (log != null) {
      storage.keeper().goOn(log);
      following.recovered();
    }
    return new StartLoading(core, this, storage, following, pausedExpiry, serveOthers);
  }

  private static Startup look(Environment environment, Config config, LogDirectories directories)
      throws IOException {
    LeftoverFiles.delete(config);
    if (!config.mode().keepsData()) {
      return ofNothing(environment);
    }
    directories.deleteLeftForReplicas(config.persistence.logDirectory());
    String lackOfLog = DelayAtStart.lackOfLog(config);
    if (lackOfLog != null) {
      throw new IOException(lackOfLog);
    }
    if (!config.persistence.appendonly.value()) {
      directories.deleteTemporaryFiles(config.persistence.logDirectory());
      return ofRdb(environment, config);
    }
    Files.createDirectories(config.persistence.directory());
    // Before anything is read: what an owner is writing would be taken for damage, and mended.
    directories.own(config.persistence.logDirectory(), DirectoryLock.WHILE_ENDING);
    RedisLogImport.finishInterrupted(config);
    LeftoverLog.putAside(environment, config);
    RedisLog redisLog = RedisLog.find(config);
    if (redisLog != null) {
      return ofRedisLog(environment, redisLog);
    }
    try {
      SegmentedLog log = DiskLogSettings.open(environment, config);
      Recovery found = log.recovery();
      return new Startup(
          log, null, found.history(), found.end(), 0, found.fresh() ? List.of() : known(log));
    } catch (AnnotatedLogException e) {
      LOG.info("a redis-server has appended to the Millrace AOF in {}", e.file());
      return ofRedisLog(environment, RedisLog.listed(config));
    }
  }

  private static Startup ofNothing(Environment environment) {
    ReplicationId id = ReplicationId.random(environment.newRandom());
    return new Startup(null, null, ReplicationHistory.startingWith(id), 0, 0, List.of());
  }

  private static Startup ofRedisLog(Environment environment, RedisLog redisLog) {
    ReplicationId id = ReplicationId.random(environment.newRandom());
    return new Startup(null, redisLog, ReplicationHistory.startingWith(id), 0, 0, List.of());
  }

  /**
   * Fills the dataset.
   *
   * @param to where it is to stand, see {@link #datasetOffset}
   * @return the database that is selected there
   */
  int load(Config config, Dataset dataset, CommandTable commands, long to, LoadProgress progress)
      throws IOException {
    if (redisLog != null) {
      redisLog.load(config, dataset, commands, progress);
      return 0;
    }
    SegmentedLog from = log;
    if (!config.mode().keepsData()) {
      return 0;
    }
    DatasetLoader loader = new DatasetLoader(config, dataset, commands, progress);
    if (from == null) {
      // A replica that continues from here learns by DEL what has expired.
      loader.loadRdbFile(KeyspaceLoader.KEEP_EXPIRED, dataset::loadLibrary);
      return database;
    }
    if (!holdsNothing(from)) {
      return loader.rebuild(from, to);
    }
    // The file becomes the base, so a key that has expired needs its DEL in the stream.
    if (loader.loadRdbFile(KeyspaceLoader.KEEP_EXPIRED, dataset::loadLibrary)) {
      keepAsBase(from, config.persistence.rdbFile(), progress);
    }
    return database;
  }

  /** Where the dataset is to stand: before the stream's end on a delayed replica. */
  long datasetOffset(Config config, long now) throws IOException {
    return log == null || holdsNothing(log)
        ? offset
        : Math.max(replayedFrom(log), DelayAtStart.dueOffset(config, log, now));
  }

  /** What there is to load, in bytes. */
  long bytes(Config config) throws IOException {
    if (!config.mode().keepsData()) {
      return 0;
    }
    if (redisLog != null) {
      return redisLog.bytes();
    }
    if (log == null || holdsNothing(log)) {
      Path file = config.persistence.rdbFile();
      return Files.exists(file) ? Files.size(file) : 0;
    }
    List<BaseInfo> bases = log.bases();
    long base = bases.isEmpty() ? 0 : bases.get(0).bytes();
    return base + offset - replayedFrom(log);
  }

  private static boolean holdsNothing(SegmentedLog log) {
    return log.bases().isEmpty() && log.recovery().end() == 0;
  }

  private static long replayedFrom(SegmentedLog log) {
    List<BaseInfo> bases = log.bases();
    return bases.isEmpty() ? log.held().start() : bases.get(0).offset();
  }

  /**
   * The dataset of the RDB file, and its place in a history: whoever has exactly this much of that
   * may continue from here, and we may ask so ourselves. What was written after it is lost, so that
   * the stream goes on under another ID (L5).
   */
  private static Startup ofRdb(Environment environment, Config config) throws IOException {
    ReplicationId fresh = ReplicationId.random(environment.newRandom());
    Map<String, String> told = RdbAux.of(config.persistence.rdbFile(), config);
    ReplicationId id = ReplicationId.tryParse(told.getOrDefault("repl-id", ""));
    String offset = told.getOrDefault("repl-offset", "");
    if (id == null || !offset.matches("\\d{1,18}")) {
      return ofNothing(environment);
    }
    long stands = Long.parseLong(offset);
    ReplicationHistory history = ReplicationHistory.ofMaster(id).fork(fresh, stands);
    LOG.info("the dataset is at offset {} of history {}", stands, id);
    return new Startup(null, null, history, stands, RdbAux.selectedDatabase(told), List.of());
  }

  private static List<ResyncEntry> known(SegmentedLog log) {
    try {
      return log.notes().resyncs();
    } catch (IOException e) {
      // Recovery has said that it begins the ledger anew.
      return List.of();
    }
  }

  /**
   * Makes the RDB file the base that the log begins with, before anything is written: after a crash
   * the log is all that is read.
   */
  private static void keepAsBase(SegmentedLog log, Path file, LoadProgress progress)
      throws IOException {
    try (BaseDraft draft = log.drafts().newBase(0, 0);
        FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
        // A base is always plain, because stock servers read it.
        EnvelopeReader plain = new EnvelopeReader(new Watched(channel, progress), Envelope.RDB)) {
      ChannelCopy.drain(plain, draft);
      draft.adopt();
    }
  }

  /** Tells how far a file has been read. */
  private record Watched(FileChannel from, LoadProgress progress) implements ReadableByteChannel {
    @Override
    public int read(ByteBuffer buffer) throws IOException {
      int n = from.read(buffer);
      progress.read(from.position());
      return n;
    }

    @Override
    public boolean isOpen() {
      return from.isOpen();
    }

    @Override
    public void close() throws IOException {
      from.close();
    }
  }
}

package dev.millrace.engine.startup;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Recovery;
import dev.millrace.aof.files.BackupMark;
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
import dev.millrace.engine.following.Following;
import dev.millrace.engine.following.delay.DelayAtStart;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.persistence.files.ChannelCopy;
import dev.millrace.engine.persistence.files.LogDirectories;
import dev.millrace.engine.persistence.lifecycle.AbandonedMark;
import dev.millrace.engine.persistence.rdb.ForeignDumps;
import dev.millrace.engine.persistence.stream.AofSettings;
import dev.millrace.engine.recovery.DatasetLoader;
import dev.millrace.engine.recovery.LoadProgress;
import dev.millrace.engine.recovery.RdbAux;
import dev.millrace.engine.recovery.RdbHistory;
import dev.millrace.engine.recovery.RedisLog;
import dev.millrace.engine.recovery.stream.UnitScanner;
import dev.millrace.engine.replication.role.PromotedMark;
import dev.millrace.engine.snapshot.Archive;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state found on disk at startup. It provides the replication ID and offset without loading the
 * dataset.
 *
 * <p>Normally the dataset is loaded from the AOF: the newest base snapshot, then the later writes.
 * If the AOF is off or empty, the RDB file is loaded, if there is one. If the AOF is empty, that
 * file also becomes its first base snapshot. An AOF written by redis-server is converted by {@link
 * RedisLogImport}. {@link StartRule} decides if there are both an AOF and an RDB file.
 *
 * @param log the AOF to append to; null with {@code appendonly no}, or if a redis-server AOF must
 *     be imported first
 * @param redisLog the redis-server AOF to import
 * @param history the replication IDs
 * @param offset the offset at which the replication stream continues
 * @param writesEnd an offset after which that stream is known to hold no write
 * @param database the database selected in the replication stream when the RDB file was written
 * @param resyncs the record of how PSYNC requests were answered before the restart
 */
public record Startup(
    @Nullable SegmentedLog log,
    @Nullable RedisLog redisLog,
    ReplicationHistory history,
    long offset,
    long writesEnd,
    int database,
    List<ResyncEntry> resyncs) {
  private static final Logger LOG = LoggerFactory.getLogger(Startup.class);

  /**
   * Inspects the data directory and performs crash recovery. On failure, releases the locks in
   * {@code directories}.
   */
  public static Startup find(Environment environment, Config config, LogDirectories directories)
      throws IOException {
    boolean found = false;
    try {
      Startup startup = inspect(environment, config, directories);
      found = true;
      return startup;
    } finally {
      if (!found) {
        directories.close();
      }
    }
  }

  /**
   * Prepares to load the dataset, and reopens the recovered AOF, if any, for appending. After this
   * call, clients get -LOADING.
   *
   * @param serveOthers answers clients between the steps of the load, and returns whether more wait
   * @return the task that loads the dataset, for the executor to run
   */
  public StartLoading resume(
      Core core,
      Storage storage,
      Following following,
      PausedExpiry pausedExpiry,
      BooleanSupplier serveOthers)
      throws IOException {
    if (log != null) {
      storage.lifeCycle().resume(log);
      following.recovered();
    } else if (redisLog == null) {
      storage.abandonedMark().startedWithoutAof();
    }
    storage.store().stream().writesEnd(writesEnd);
    following.beforeLoad();
    return new StartLoading(core, this, storage, following, pausedExpiry, serveOthers);
  }

  private static Startup inspect(Environment environment, Config config, LogDirectories directories)
      throws IOException {
    refuseBackup(config);
    LeftoverFiles.delete(config);
    if (!config.mode().hasDataset()) {
      return empty(environment);
    }
    directories.deleteOrphanedReplicaLogs(config.persistence.logDirectory());
    String missingLogError = DelayAtStart.missingAofError(config);
    if (missingLogError != null) {
      throw new IOException(missingLogError);
    }
    if (!config.persistence.appendonly.value()) {
      new PromotedMark(config).refuseStartAsReplica();
      new StartChoice(environment, config).withoutAof(directories);
      directories.deleteTemporaryFiles(config.persistence.logDirectory());
      return ofRdb(environment, config);
    }
    Files.createDirectories(config.persistence.directory());
    // Lock the directory first, or recovery could mistake another server's unfinished write for
    // corruption.
    directories.lock(config.persistence.logDirectory(), DirectoryLock.SHUTDOWN_WAIT);
    new PromotedMark(config).refuseStartAsReplica();
    RedisLogImport.finishInterrupted(environment, config);
    new StartChoice(environment, config).withAof();
    AbandonedMark.clear(config.persistence.logDirectory());
    RedisLog redisLog = RedisLog.find(config);
    if (redisLog != null) {
      return ofRedisLog(environment, redisLog);
    }
    try {
      LastWriteTime lastWrite = LastWriteTime.in(config.persistence.logDirectory());
      SegmentedLog log = openLog(environment, config);
      lastWrite.recordIn(log);
      Recovery found = log.recovery();
      return new Startup(
          log,
          null,
          found.history(),
          found.end(),
          found.end(),
          0,
          found.fresh() ? List.of() : savedResyncs(log));
    } catch (AnnotatedLogException e) {
      LOG.info("a redis-server has appended to the Millrace AOF in {}", e.file());
      return ofRedisLog(environment, RedisLog.fromManifest(config));
    }
  }

  private static void refuseBackup(Config config) throws IOException {
    Path log = config.persistence.logDirectory();
    Path directory =
        (Files.isSymbolicLink(log) && Files.exists(log) ? log.toRealPath() : log)
            .resolveSibling("");
    if (BackupMark.isIn(directory)) {
      throw new IOException(
          directory
              + " is a backup, which a server would change. Start in a copy of it, or in a"
              + " directory that millrace restore has written");
    }
  }

  private static SegmentedLog openLog(Environment environment, Config config) throws IOException {
    return SegmentedLog.open(
        AofSettings.options(environment, config.persistence),
        StartTerms.of(config),
        config.persistence.logDirectory(),
        new UnitScanner(),
        environment::currentTimeMillis,
        environment.newRandom());
  }

  private static Startup empty(Environment environment) {
    ReplicationId id = ReplicationId.random(environment.newRandom());
    return new Startup(null, null, ReplicationHistory.startingWith(id), 0, 0, 0, List.of());
  }

  private static Startup ofRedisLog(Environment environment, RedisLog redisLog) {
    ReplicationId id = ReplicationId.random(environment.newRandom());
    return new Startup(null, redisLog, ReplicationHistory.startingWith(id), 0, 0, 0, List.of());
  }

  /** Warns of a dump that {@link #load} is not going to read. */
  void checkRdbFile(Config config, ForeignDumps dumps) throws IOException {
    Path file = config.persistence.rdbFile();
    if (!config.mode().hasDataset()) {
      return;
    }
    if (redisLog != null || (log != null && !isEmpty(log))) {
      dumps.warnIfForeign(
          log == null || log.bases().isEmpty() ? null : log.bases().getFirst().path(), history);
    } else {
      dumps.own(file);
      warnOfArchives(file);
    }
    if (log != null) {
      dumps.notePresent();
    }
  }

  private static void warnOfArchives(Path file) {
    for (Archive archive : Archive.values()) {
      Path compressed = file.resolveSibling(file.getFileName() + archive.suffix());
      if (!Files.exists(file) && Files.exists(compressed)) {
        LOG.warn("{} was not loaded, because {}", compressed, archive.advice());
      }
    }
  }

  /**
   * Loads the dataset.
   *
   * @param to the target offset; see {@link #datasetOffset}
   * @return the database selected at that offset
   */
  int load(Config config, Dataset dataset, CommandTable commands, long to, LoadProgress progress)
      throws IOException {
    if (redisLog != null) {
      redisLog.load(config, dataset, commands, progress);
      return 0;
    }
    SegmentedLog from = log;
    if (!config.mode().hasDataset()) {
      return 0;
    }
    DatasetLoader loader = new DatasetLoader(config, dataset, commands, progress);
    if (from == null) {
      // Load expired keys too, so that this server expires them normally and propagates a DEL for
      // each. A replica that resumes from the file's offset still has those keys, and needs the
      // DELs.
      loader.loadRdbFile(dataset::loadLibrary);
      return database;
    }
    if (!isEmpty(from)) {
      return loader.rebuild(from, to);
    }
    // Load expired keys too, so that this server expires them normally and writes a DEL for each.
    // The AOF needs those DELs, because this RDB file becomes its base snapshot.
    long rdbBytes = loader.loadRdbFile(dataset::loadLibrary);
    if (rdbBytes > 0) {
      keepAsBase(from, config.persistence.rdbFile(), rdbBytes, progress);
    }
    return database;
  }

  /**
   * The offset up to which the AOF is replayed. On a delayed replica, or one whose promotion a
   * crash has interrupted, this is before the AOF's end.
   */
  long datasetOffset(Config config, long now) throws IOException {
    return log == null || isEmpty(log)
        ? offset
        : Math.max(replayedFrom(log), DelayAtStart.dueOffset(config, log, now));
  }

  /** The number of bytes to load. */
  long bytes(Config config) throws IOException {
    if (!config.mode().hasDataset()) {
      return 0;
    }
    if (redisLog != null) {
      return redisLog.bytes();
    }
    if (log == null || isEmpty(log)) {
      Path file = config.persistence.rdbFile();
      return Files.exists(file) ? Files.size(file) : 0;
    }
    List<BaseInfo> bases = log.bases();
    long base = bases.isEmpty() ? 0 : bases.get(0).bytes();
    return base + offset - replayedFrom(log);
  }

  private static boolean isEmpty(SegmentedLog log) {
    return log.bases().isEmpty() && log.recovery().end() == 0;
  }

  private static long replayedFrom(SegmentedLog log) {
    List<BaseInfo> bases = log.bases();
    return bases.isEmpty() ? log.held().start() : bases.get(0).offset();
  }

  /**
   * Reads the replication IDs and offset from the RDB file, to allow a partial resync after the
   * restart. As a replica, this server can resume from that offset. As a master, it can resume
   * replicas that are at exactly that offset.
   *
   * <p>New writes get a new replication ID. The old ID may have covered writes after the save,
   * which this server has lost (law L5).
   */
  private static Startup ofRdb(Environment environment, Config config) throws IOException {
    ReplicationId fresh = ReplicationId.random(environment.newRandom());
    Map<String, String> aux = RdbAux.of(config.persistence.rdbFile(), config);
    RdbHistory saved = RdbHistory.of(aux);
    if (saved == null) {
      return empty(environment);
    }
    long offset = saved.offset();
    LOG.info("the dataset is at offset {} of history {}", offset, saved.history().id());
    ReplicationHistory history = saved.history().fork(fresh, offset);
    return new Startup(
        null, null, history, offset, saved.writesEnd(aux), RdbAux.selectedDatabase(aux), List.of());
  }

  private static List<ResyncEntry> savedResyncs(SegmentedLog log) {
    try {
      return log.ledgerEvents().resyncs();
    } catch (IOException e) {
      // Ignore an unreadable ledger (the AOF's metadata). Recovery has already logged that it is
      // being recreated.
      return List.of();
    }
  }

  /**
   * Copies the RDB file into the AOF as its first base. This must precede any write, because only
   * the AOF is read after a crash.
   */
  private static void keepAsBase(SegmentedLog log, Path file, long rdbBytes, LoadProgress progress)
      throws IOException {
    try (BaseDraft draft = log.drafts().newBase(0, 0);
        FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
        // Decompress the RDB if needed, because stock Redis must be able to read an AOF's base
        // snapshot.
        EnvelopeReader plain =
            new EnvelopeReader(new ProgressChannel(channel, rdbBytes, progress), Envelope.RDB)) {
      ChannelCopy.drain(plain, draft);
      draft.adopt();
    }
  }

  /** Reads a file up to {@code end}, and reports its progress. */
  private record ProgressChannel(FileChannel from, long end, LoadProgress progress)
      implements ReadableByteChannel {
    @Override
    public int read(ByteBuffer buffer) throws IOException {
      long left = end - from.position();
      if (left == 0) {
        return -1;
      }
      int limit = buffer.limit();
      int n = from.read(buffer.limit((int) Math.min(limit, buffer.position() + left)));
      buffer.limit(limit);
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

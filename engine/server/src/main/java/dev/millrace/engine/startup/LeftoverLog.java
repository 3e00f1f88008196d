package dev.millrace.engine.startup;

import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.ledger.CorruptLedgerException;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.repair.LogInspector;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.persistence.OldLogs;
import dev.millrace.engine.recovery.RdbAux;
import dev.millrace.engine.recovery.RedisLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps startup from loading a stale AOF. A redis-server that runs without {@code appendonly} saves
 * to the RDB file, and leaves any old AOF untouched. So if {@code appendonly} is not configured,
 * Millrace loads whichever is newer, the AOF or the RDB file. With an explicit {@code appendonly
 * yes} the AOF is loaded, as in Redis, unless it is a restored {@code PreviousLog}.
 *
 * <p>Owned by: the thread that starts the server.
 */
final class LeftoverLog {
  private static final Logger LOG = LoggerFactory.getLogger(LeftoverLog.class);

  private LeftoverLog() {}

  /**
   * Renames the AOF if it is stale, so that startup loads the RDB file instead. Stale means that
   * the RDB file is newer and may hold writes that the AOF lacks.
   *
   * <p>A crash right after the rename is safe: the next start finds no AOF, and loads the RDB file
   * too.
   */
  static void renameIfStale(Environment environment, Config config) throws IOException {
    if (!config.persistence.appendonly.isExplicit()) {
      renameIfOlder(environment, config);
    }
  }

  /** As {@link #renameIfStale}, but also with an explicit {@code appendonly yes}. */
  static void renameIfOlder(Environment environment, Config config) throws IOException {
    Path rdb = config.persistence.rdbFile();
    Path log = logPath(config);
    if (!Files.isRegularFile(rdb) || !Files.exists(log)) {
      return;
    }
    Map<String, String> aux;
    try {
      aux = RdbAux.of(rdb, config);
    } catch (IOException e) {
      LOG.warn("cannot read {}, ignoring it: {}", rdb, e.getMessage());
      return;
    }
    Instant saved = savedAt(rdb, aux);
    Instant written = writtenAt(log);
    if (!isLater(saved, written, log) || coversRdb(log, aux)) {
      return;
    }
    Path renamed = OldLogs.renamedPath(environment, log, OldLogs.OLD_SUFFIX);
    Files.move(log, renamed, StandardCopyOption.ATOMIC_MOVE);
    LOG.warn(
        "loading {} (saved {}) because it is newer than the existing AOF (written {})."
            + " The AOF was renamed to {}, unchanged{}",
        rdb,
        saved,
        written,
        renamed,
        config.persistence.appendonly.isExplicit()
            ? ""
            : ". With appendonly yes in the configuration, the AOF is always loaded instead");
  }

  /**
   * Whether the RDB file was saved after the last write to the AOF. If redis-server wrote the AOF,
   * only whole seconds are compared, because it may have been writing both files at once.
   */
  private static boolean isLater(Instant saved, Instant written, Path log) throws IOException {
    return saved.getEpochSecond() > written.getEpochSecond()
        || (saved.isAfter(written)
            && Files.isDirectory(log)
            && !historyOf(FileSegmentStore.existing(log)).isEmpty());
  }

  /** The AOF directory, or the single AOF file of a redis-server before version 7. */
  private static Path logPath(Config config) throws IOException {
    Path single = RedisLog.singleFile(config);
    return single == null ? config.persistence.logDirectory() : single;
  }

  /**
   * Returns the time at which the RDB save began. The time comes from the RDB header, because
   * copying a file changes its timestamps. The header has only whole seconds. If the file was
   * created in that same second, its more precise creation time is returned.
   */
  private static Instant savedAt(Path rdb, Map<String, String> aux) throws IOException {
    String seconds = aux.getOrDefault("ctime", "");
    if (!seconds.matches("\\d{1,16}")) {
      return modifiedAt(rdb);
    }
    Instant header = Instant.ofEpochSecond(Long.parseLong(seconds));
    Instant created =
        Files.readAttributes(rdb, BasicFileAttributes.class).creationTime().toInstant();
    return created.getEpochSecond() == header.getEpochSecond() ? created : header;
  }

  private static Instant writtenAt(Path log) throws IOException {
    if (Files.isRegularFile(log)) {
      return modifiedAt(log);
    }
    Instant newest = Instant.EPOCH;
    try (Stream<Path> files = Files.list(log)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Instant modified = modifiedAt(file);
        newest = modified.isAfter(newest) ? modified : newest;
      }
    }
    return newest;
  }

  private static Instant modifiedAt(Path file) throws IOException {
    return Files.getLastModifiedTime(file).toInstant();
  }

  /**
   * Whether the AOF already has every write that the RDB file has, judging by the RDB file's
   * replication ID and offset.
   */
  private static boolean coversRdb(Path log, Map<String, String> aux) throws IOException {
    ReplicationId id = ReplicationId.tryParse(aux.getOrDefault("repl-id", ""));
    String offset = aux.getOrDefault("repl-offset", "");
    if (id == null || !offset.matches("\\d{1,18}") || !Files.isDirectory(log)) {
      return false;
    }
    FileSegmentStore store = FileSegmentStore.existing(log);
    long end = -1;
    for (String name : store.list()) {
      if (SegmentName.parse(name).isPresent()) {
        long start = SegmentName.parse(name).get().startOffset();
        end = Math.max(end, start + Files.size(log.resolve(name)));
      }
    }
    long rdbOffset = Long.parseLong(offset);
    return rdbOffset <= end && historyOf(store).stream().anyMatch(h -> h.covers(id, rdbOffset));
  }

  /**
   * Reads the AOF's replication history. Empty if Millrace did not write the AOF, or its metadata
   * ledger is unreadable.
   */
  private static List<ReplicationHistory> historyOf(FileSegmentStore store) {
    try {
      return LogInspector.ledgerOf(store).reversed().stream()
          .filter(LedgerRecord.HistoryChanged.class::isInstance)
          .map(record -> ((LedgerRecord.HistoryChanged) record).history())
          .limit(1)
          .toList();
    } catch (CorruptLedgerException e) {
      LOG.error("The ledger is corrupt, so a newer RDB file takes precedence: {}", e.getMessage());
      return List.of();
    } catch (IOException e) {
      LOG.debug("the ledger cannot be read", e);
      return List.of();
    }
  }
}

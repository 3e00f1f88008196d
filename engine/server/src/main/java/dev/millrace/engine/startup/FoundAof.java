package dev.millrace.engine.startup;

import dev.millrace.aof.check.LogInspector;
import dev.millrace.aof.directory.LogFiles;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.ledger.LedgerState;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.persistence.AbandonedMark;
import dev.millrace.engine.persistence.DumpIdentity;
import dev.millrace.engine.persistence.DumpNote;
import dev.millrace.engine.recovery.RdbAux;
import dev.millrace.engine.recovery.RdbHistory;
import dev.millrace.engine.recovery.RedisLog;
import dev.millrace.engine.startup.StartRule.Aof;
import dev.millrace.engine.startup.StartRule.Dump;
import dev.millrace.engine.startup.StartRule.Order;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the facts for {@link StartRule} from an AOF and the dump beside it. Changes no file.
 *
 * <p>Owned by: the thread that starts the server.
 */
final class FoundAof {
  private static final Logger LOG = LoggerFactory.getLogger(FoundAof.class);

  private final Config config;
  private final Path location;
  private final boolean isStock;
  private final Aof kind;
  private final Dump dump;
  private Map<String, String> dumpAux = Map.of();
  private long end;
  private boolean isChanging;
  private @Nullable List<LedgerRecord> records;

  /**
   * Inspects the files.
   *
   * @param location the AOF's directory or single file, which need not exist
   * @param isPrevious whether it is a {@code PreviousLog}
   */
  FoundAof(Config config, Path location, boolean isPrevious) throws IOException {
    this.config = config;
    this.location = location;
    isStock =
        Files.isRegularFile(location)
            || RedisLog.isIn(location, config.persistence.appendfilename.value());
    if (!isStock && !readOwnFiles()) {
      kind = Aof.NONE;
    } else if (isPrevious || (!isStock && AbandonedMark.isIn(location))) {
      kind = Aof.ABANDONED;
    } else {
      kind = isStock ? Aof.STOCK : Aof.CURRENT;
    }
    dump = kind == Aof.NONE ? Dump.NONE : readDump();
  }

  Path location() {
    return location;
  }

  Aof kind() {
    return kind;
  }

  Dump dump() {
    return dump;
  }

  /** Returns whether the AOF has a base or a write. */
  private boolean readOwnFiles() throws IOException {
    if (!Files.isDirectory(location)) {
      return false;
    }
    FileSegmentStore store = FileSegmentStore.existing(location);
    LogFiles files = LogFiles.list(store);
    for (SegmentName name : files.segments()) {
      end = Math.max(end, name.startOffset() + Files.size(location.resolve(name.fileName())));
    }
    isChanging = store.list().stream().anyMatch(name -> name.startsWith(LogFiles.RESTART_PREFIX));
    boolean isLoadable =
        !files.replicasOnly()
            || store.exists(Manifest.fileName(config.persistence.appendfilename.value()));
    return isChanging || (isLoadable && (end > 0 || !files.bases().isEmpty()));
  }

  private Dump readDump() {
    Path file = config.persistence.rdbFile();
    if (!Files.isRegularFile(file)) {
      return Dump.NONE;
    }
    boolean isEmpty;
    try {
      dumpAux = RdbAux.of(file, config);
      isEmpty = RdbAux.hasNoData(file, config);
    } catch (IOException e) {
      LOG.debug("the dump cannot be read", e);
      return Dump.UNREADABLE;
    }
    DumpIdentity found = DumpIdentity.of(dumpAux);
    List<DumpIdentity> noted = isStock ? List.of() : DumpNote.read(location, file);
    if (noted.contains(found)) {
      return Dump.NOTED;
    }
    if (noted.isEmpty() || isEmpty) {
      return Dump.UNKNOWN;
    }
    // A failing disk or an earlier release may have kept a later save out of the note.
    ReplicationHistory history = LedgerState.of(records()).history();
    boolean isNoteStale =
        history != null
            && noted.getFirst().isIn(history)
            && found.isIn(history)
            && found.offset() > noted.getFirst().offset();
    return isNoteStale ? Dump.UNKNOWN : Dump.BROUGHT;
  }

  Order order() {
    if (isStock) {
      return savedSeconds(dumpAux) < stockBaseSeconds() ? Order.OLDER : Order.NEWER;
    }
    LedgerState ledger = LedgerState.of(records());
    ReplicationHistory history = ledger.history();
    RdbHistory saved = RdbHistory.of(dumpAux);
    if (isChanging) {
      return Order.OLDER;
    }
    if (history == null) {
      // The disk may have failed under an AOF that was turned off for that reason.
      return kind == Aof.ABANDONED && saved != null && saved.offset() > end
          ? Order.AHEAD
          : Order.OLDER;
    }
    if (saved != null) {
      long offset = saved.offset();
      if (offset <= end && history.covers(saved.history().id(), offset)) {
        return offset == end ? Order.SAME : Order.BEHIND;
      }
      if (offset >= end && saved.history().covers(history.psyncId(end), end)) {
        return offset == end ? Order.SAME : Order.AHEAD;
      }
    }
    if (dump == Dump.NOTED && end == 0) {
      // Nothing was written since the dump became the base. Such an AOF forgets its IDs.
      return Order.SAME;
    }
    // A stock server may have appended, at times that the ledger does not have.
    boolean hasUndatedEnd = ledger.cleanStop() >= 0 && ledger.cleanStop() < end;
    return !hasUndatedEnd && isSavedAfterLastRecord() ? Order.NEWER : Order.OLDER;
  }

  /** A dump has only whole seconds. One that was brought wins a tie. */
  private boolean isSavedAfterLastRecord() {
    long lastSeconds = records().stream().mapToLong(LedgerRecord::millis).max().orElse(0) / 1000;
    return savedSeconds(dumpAux) >= (dump == Dump.BROUGHT ? lastSeconds : lastSeconds + 1);
  }

  /** When the oldest base of a stock AOF was written; 0 if that is not recorded. */
  private long stockBaseSeconds() {
    try (Stream<Path> files =
        Files.isDirectory(location) ? Files.list(location) : Stream.of(location)) {
      long seconds = Long.MAX_VALUE;
      for (Path file : files.toList()) {
        if (file.equals(location) || file.toString().endsWith(".base.rdb")) {
          seconds = Math.min(seconds, savedSeconds(RdbAux.of(file, config)));
        }
      }
      return seconds == Long.MAX_VALUE ? 0 : seconds;
    } catch (IOException notAnRdb) {
      return 0;
    }
  }

  private static long savedSeconds(Map<String, String> aux) {
    String seconds = aux.getOrDefault("ctime", "");
    return seconds.matches("\\d{1,16}") ? Long.parseLong(seconds) : 0;
  }

  private List<LedgerRecord> records() {
    if (records == null) {
      try {
        records = LogInspector.ledgerOf(FileSegmentStore.existing(location));
      } catch (IOException e) {
        // Recovery reports it.
        LOG.debug("the ledger cannot be read", e);
        records = List.of();
      }
    }
    return records;
  }
}

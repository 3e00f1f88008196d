package dev.millrace.engine.startup;

import dev.millrace.aof.check.LogInspector;
import dev.millrace.aof.directory.LogFiles;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.ledger.LedgerState;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.persistence.lifecycle.AbandonedMark;
import dev.millrace.engine.persistence.rdb.DumpIdentity;
import dev.millrace.engine.persistence.rdb.DumpNote;
import dev.millrace.engine.persistence.rdb.ForeignDumps;
import dev.millrace.engine.pipeline.NeutralCommands;
import dev.millrace.engine.recovery.RdbAux;
import dev.millrace.engine.recovery.RdbHistory;
import dev.millrace.engine.recovery.RedisLog;
import dev.millrace.engine.startup.StartRule.Aof;
import dev.millrace.engine.startup.StartRule.Dump;
import dev.millrace.engine.startup.StartRule.Order;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
  private final boolean hasData;
  private final boolean isMarked;

  /** Null if there is no readable dump. */
  private final @Nullable Map<String, String> dumpAux;

  private List<SegmentName> segments = List.of();
  private @Nullable Path newestBase;
  private long end;
  private boolean isChanging;
  private @Nullable List<LedgerRecord> records;
  private @Nullable Order order;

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
    hasData = isStock || readOwnFiles();
    isMarked = isPrevious || (!isStock && AbandonedMark.isIn(location));
    dumpAux = hasData ? RdbAux.ifReadable(config.persistence.rdbFile(), config) : null;
  }

  Path location() {
    return location;
  }

  Aof kind() {
    if (!hasData) {
      return Aof.NONE;
    }
    if (isMarked || (dumpAux != null && AbandonedMark.isIn(dumpAux) && order() == Order.AHEAD)) {
      return Aof.ABANDONED;
    }
    return isStock ? Aof.STOCK : Aof.IN_USE;
  }

  Dump dump() throws IOException {
    if (dumpAux == null) {
      return Dump.NONE;
    }
    Path file = config.persistence.rdbFile();
    List<DumpIdentity> noted = isStock ? List.of() : DumpNote.readAll(location, file);
    if (noted.contains(DumpIdentity.of(dumpAux))) {
      return Dump.KNOWN;
    }
    if (RdbAux.hasNoData(file, config)) {
      // It counts only as the outcome of this AOF's history, as after FLUSHALL.
      return order() == Order.SAME || order() == Order.AHEAD ? Dump.KNOWN : Dump.NONE;
    }
    // An earlier release or a full disk leaves no note. Then only a later dump is surely foreign.
    return noted.isEmpty() && !isSavedInstead(dumpAux) ? Dump.KNOWN : Dump.FOREIGN;
  }

  private boolean isSavedInstead(Map<String, String> aux) {
    // A power failure can leave an AOF behind its own dump.
    return order() == Order.NEWER || (order() == Order.AHEAD && !AbandonedMark.isDeniedBy(aux));
  }

  /** Returns whether the AOF has a base or a write. */
  private boolean readOwnFiles() throws IOException {
    if (!Files.isDirectory(location)) {
      return false;
    }
    FileSegmentStore store = FileSegmentStore.existing(location);
    LogFiles files = LogFiles.list(store);
    segments = files.segments();
    newestBase =
        files.bases().isEmpty() ? null : location.resolve(files.bases().getLast().fileName());
    for (SegmentName name : segments) {
      end = Math.max(end, name.startOffset() + Files.size(location.resolve(name.fileName())));
    }
    isChanging = store.list().stream().anyMatch(name -> name.startsWith(LogFiles.RESTART_PREFIX));
    boolean isLoadable =
        !files.replicasOnly()
            || store.exists(Manifest.fileName(config.persistence.appendfilename.value()));
    return isChanging || (isLoadable && (end > 0 || !files.bases().isEmpty()));
  }

  /** Call only if there is a dump. */
  Order order() {
    if (order == null) {
      order = orderOf(Objects.requireNonNull(dumpAux));
    }
    return order;
  }

  private Order orderOf(Map<String, String> aux) {
    if (isStock) {
      return savedSeconds(aux) < stockBaseSeconds() ? Order.OLDER : Order.NEWER;
    }
    LedgerState ledger = LedgerState.of(records());
    ReplicationHistory history = ledger.history();
    RdbHistory saved = RdbHistory.of(aux);
    if (isChanging) {
      return Order.OLDER;
    }
    if (history == null) {
      // The disk may have failed under an AOF that was turned off for that reason.
      boolean isAbandoned = isMarked || AbandonedMark.isIn(aux);
      return isAbandoned && saved != null && saved.offset() > end && !precedesBase(aux)
          ? Order.AHEAD
          : Order.OLDER;
    }
    if (saved != null) {
      long offset = saved.offset();
      if (offset <= end && history.covers(saved.history().id(), offset)) {
        return hasWritesAfter(offset) ? Order.BEHIND : Order.SAME;
      }
      if (offset >= end && saved.history().covers(history.psyncId(end), end)) {
        return offset == end ? Order.SAME : Order.AHEAD;
      }
    }
    if (end == 0
        && DumpNote.read(location, config.persistence.rdbFile()).contains(DumpIdentity.of(aux))) {
      // Nothing was written since the dump became the base. Such an AOF forgets its IDs.
      return Order.SAME;
    }
    // A stock server may have appended, at times that the ledger does not have.
    boolean hasUndatedEnd = ledger.cleanStop() >= 0 && ledger.cleanStop() < end;
    long lastSeconds = records().stream().mapToLong(LedgerRecord::millis).max().orElse(0) / 1000;
    // A dump has only whole seconds. An AOF that is in use wins a tie.
    boolean isNewer = savedSeconds(aux) >= (isMarked ? lastSeconds : lastSeconds + 1);
    return isNewer && !hasUndatedEnd ? Order.NEWER : Order.OLDER;
  }

  /** An AOF that begins with a dump counts from offset 0, whatever that dump's offset is. */
  private boolean precedesBase(Map<String, String> aux) {
    return newestBase != null && ForeignDumps.isNamedBy(RdbAux.ifReadable(newestBase, config), aux);
  }

  /** Pings and published messages are not writes. What cannot be read may be one. */
  private boolean hasWritesAfter(long offset) {
    long checked = offset;
    try {
      FileSegmentStore store = FileSegmentStore.existing(location);
      for (SegmentName name : segments) {
        try (SegmentFile file = store.openToRead(name.fileName());
            Arena arena = Arena.ofShared()) {
          long position = checked - name.startOffset();
          if (position >= 0 && position < file.size()) {
            if (!NeutralCommands.areAll(file.map(arena, file.size()).asSlice(position))) {
              return true;
            }
            checked = name.startOffset() + file.size();
          }
        }
      }
    } catch (IOException e) {
      LOG.debug("the end of the AOF cannot be read", e);
    }
    return checked < end;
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

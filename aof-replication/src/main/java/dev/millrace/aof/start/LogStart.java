package dev.millrace.aof.start;

import dev.millrace.aof.core.Base;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.FinishedBase;
import dev.millrace.aof.core.LateSteps;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.core.RecoveredLog;
import dev.millrace.aof.core.Recovery;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.core.SegmentInfo;
import dev.millrace.aof.directory.LogFiles;
import dev.millrace.aof.directory.SegmentFiles;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.GapName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.integrity.SuspectCommands;
import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Creates a new AOF or replaces an existing one. For example, a replica replaces its AOF with the
 * RDB file from a full sync:
 *
 * <pre>
 * 1. Fsync the temporary RDB file.
 * 2. Rename that file to restart-‹offset›-‹id›.rdb, and fsync the directory.
 * 3. Delete the old segments and base snapshots.
 * 4. Create the first segment, and fsync the directory.
 * 5. Record the replacement in the ledger, and fsync the ledger.
 * 6. Replace the manifest.
 * 7. Rename the RDB file to base-‹offset›.rdb, and fsync the directory.
 * </pre>
 *
 * <p>A crash before step 2 leaves the old AOF, and startup deletes the temporary file. After a
 * later crash, recovery finds the restart-* file and finishes the replacement.
 *
 * <p>From step 3 until step 7, the manifest lists a file that does not exist. This is deliberate:
 * stock Redis refuses to start on such a directory. If the manifest were deleted instead, Redis
 * would start with an empty dataset.
 */
public final class LogStart {

  private static final String RESTART_SUFFIX = ".rdb";

  private LogStart() {}

  /** An RDB file that will replace the AOF. */
  record Replacement(String file, long offset, ReplicationId id) {
    static Replacement of(long offset, ReplicationId id) {
      return new Replacement(
          LogFiles.RESTART_PREFIX + offset + '-' + id + RESTART_SUFFIX, offset, id);
    }

    static @Nullable Replacement parse(String name) {
      if (!name.startsWith(LogFiles.RESTART_PREFIX) || !name.endsWith(RESTART_SUFFIX)) {
        return null;
      }
      int dash = name.indexOf('-', LogFiles.RESTART_PREFIX.length());
      int end = name.length() - RESTART_SUFFIX.length();
      if (dash < 0 || dash >= end) {
        return null;
      }
      long offset = SegmentName.parseOffset(name, LogFiles.RESTART_PREFIX.length(), dash);
      ReplicationId id = ReplicationId.tryParse(name.substring(dash + 1, end));
      return offset < 0 || id == null ? null : new Replacement(name, offset, id);
    }
  }

  public static Catalog forReplicas(
      LogOptions options,
      SegmentStore store,
      Ledger.Source ledgers,
      LongSupplier clockMillis,
      long offset,
      ReplicationHistory history)
      throws IOException {
    if (store.exists(Manifest.fileName(options.name()))) {
      throw new FileAlreadyExistsException(
          store.directory() + " already contains an AOF that a restart would load");
    }
    if (!store.exists(LogFiles.REPLICAS_ONLY)) {
      store.create(LogFiles.REPLICAS_ONLY).close();
      // Make the replicas-only marker file durable before creating a segment. The marker tells a
      // restart not to load this AOF.
      store.syncDirectory();
    }
    deleteAll(store, options.name());
    SegmentName first = new SegmentName(offset);
    store.create(first.fileName()).close();
    store.syncDirectory();
    Ledger ledger = ledgers.open(true);
    recordRestart(ledger, offset, clockMillis.getAsLong(), history);
    Recovery recovery =
        new Recovery(null, List.of(), offset, offset, history, true, false, 0, false, List.of());
    RecoveredLog created =
        new RecoveredLog(
            Manifest.EMPTY,
            false,
            List.of(new Segment(first)),
            List.of(),
            false,
            offset,
            0,
            new CRC32C(),
            recovery,
            new LateSteps());
    Catalog log = new Catalog(options, store, ledger, clockMillis, created);
    log.recordPageCache();
    return log;
  }

  public static RecoveredLog replaceAll(
      Catalog log, FinishedBase draft, boolean isRenewal, ReplicationHistory history)
      throws IOException {
    LogOptions options = log.options();
    SegmentStore store = log.store();
    Ledger ledger = log.ledger();
    LongSupplier clockMillis = log::nowMillis;
    Replacement replacement = Replacement.of(draft.offset(), history.id());
    store.rename(draft.temporaryName(), replacement.file());
    store.syncDirectory();
    BaseInfo base = finish(options, store, ledger, clockMillis.getAsLong(), replacement, history);
    if (!isRenewal) {
      SuspectCommands.removeFrom(store, 0);
    }
    SegmentName first = new SegmentName(draft.offset());
    Segment open = new Segment(first);
    Recovery recovery =
        new Recovery(
            base,
            List.of(
                new SegmentInfo(
                    first,
                    new OffsetRange(base.offset(), base.offset()),
                    0,
                    false,
                    null,
                    0,
                    false)),
            base.offset(),
            base.offset(),
            history,
            true,
            false,
            0,
            false,
            List.of());
    Manifest manifest = new Manifest(new BaseName(base.offset()), 1, List.of()).plus(first);
    Base file =
        Base.trusted(base, draft.crc32c(), draft.stamp(), options.environment().monotonicMillis());
    return new RecoveredLog(
        manifest,
        true,
        List.of(open),
        List.of(file),
        false,
        base.offset(),
        0,
        new CRC32C(),
        recovery,
        new LateSteps());
  }

  /**
   * Finishes replacing the AOF with an RDB file (steps 3 to 7 in the class comment). Safe to repeat
   * after any interruption.
   */
  static BaseInfo finish(
      LogOptions options,
      SegmentStore store,
      Ledger ledger,
      long nowMillis,
      Replacement replacement,
      ReplicationHistory history)
      throws IOException {
    deleteData(store);
    cancelEarlierChanges(store, replacement);
    SegmentName first = new SegmentName(replacement.offset());
    store.create(first.fileName()).close();
    store.delete(LogFiles.REPLICAS_ONLY);
    store.syncDirectory();
    recordRestart(ledger, replacement.offset(), nowMillis, history);
    ledger.sync();
    BaseName base = new BaseName(replacement.offset());
    new Manifest(base, 1, List.of()).plus(first).write(store, options.name());
    store.rename(replacement.file(), base.fileName());
    store.syncDirectory();
    try (SegmentFile file = store.openToRead(base.fileName())) {
      return BaseInfo.of(store, base, file.size());
    }
  }

  /**
   * Cancels any earlier rollback or AOF replacement that an I/O error left unfinished. Otherwise
   * the next startup would find the leftover rollback-* or restart-* file and resume that old
   * operation.
   */
  private static void cancelEarlierChanges(SegmentStore store, Replacement replacement)
      throws IOException {
    for (String name : store.list()) {
      LogRollback.Step rollback = LogRollback.Step.parse(name);
      if (rollback != null) {
        store.rename(name, rollback.cut().fileName());
      } else if (Replacement.parse(name) != null && !name.equals(replacement.file())) {
        store.delete(name);
      }
    }
  }

  private static void recordRestart(
      Ledger ledger, long offset, long nowMillis, ReplicationHistory history) {
    ledger.append(new LedgerRecord.Restarted(offset, nowMillis));
    ledger.append(new LedgerRecord.HistoryChanged(offset, nowMillis, history));
  }

  /** Deletes the manifest, segments, bases and temporary files, but keeps the ledger. */
  static void deleteAll(SegmentStore store, String logName) throws IOException {
    store.delete(Manifest.fileName(logName));
    SuspectCommands.removeFrom(store, 0);
    deleteData(store);
  }

  private static void deleteData(SegmentStore store) throws IOException {
    LogFiles files = LogFiles.list(store);

    for (SegmentName segment : files.allSegments()) {
      SegmentFiles.delete(store, segment);
    }
    for (BaseName base : files.bases()) {
      store.delete(base.fileName());
    }
    for (GapName gap : files.gaps()) {
      store.delete(gap.fileName());
    }
    for (String leftover : files.leftovers()) {
      store.delete(leftover);
    }
  }
}

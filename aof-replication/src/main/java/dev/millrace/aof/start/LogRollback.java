package dev.millrace.aof.start;

import dev.millrace.aof.core.Base;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.LateSteps;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.core.RecoveredLog;
import dev.millrace.aof.core.Recovery;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.core.StockBarrier;
import dev.millrace.aof.directory.LogFiles;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.CutName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.integrity.SuspectCommands;
import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.backlog.DivergencePoint;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Performs a rollback: truncates the AOF at the offset where it diverges from the master's stream.
 * The discarded writes are saved in cut-* files outside the AOF ({@link CutName}).
 *
 * <pre>
 * 1. Find the segment that contains the offset. Copy its tail to a temporary file, and fsync
 *    the copy (LogCut).
 * 2. Rename the copy to rollback-*, and fsync the directory. If the whole segment is
 *    discarded, rename the segment itself.
 * 3. Delete the base snapshots after the offset.
 * 4. Rename the later segments to cut-*. Truncate the last remaining segment, create a new
 *    segment, and fsync.
 * 5. Record the rollback in the ledger, and fsync the ledger.
 * 6. Replace the manifest.
 * 7. Rename the rollback-* file to cut-*, and fsync the directory.
 * </pre>
 *
 * <p>A crash before step 2 leaves the original AOF, and startup deletes the temporary file. After a
 * later crash, recovery finds the rollback-* file and finishes the rollback.
 */
final class LogRollback {
  private static final String PREFIX = LogFiles.ROLLBACK_PREFIX;
  private static final String SUFFIX = ".aof";

  private LogRollback() {}

  /**
   * Describes a rollback in progress. A rollback saves the first discarded bytes in a rollback-*
   * file. That file's name encodes this record, so that recovery can finish the rollback after a
   * crash.
   *
   * @param fork the new end of the AOF, and the replication ID at that offset
   * @param to the offset at which the bytes in the file end
   * @param former the replication ID of the last writes before the rollback
   */
  record Step(DivergencePoint fork, long to, ReplicationId former) {
    String fileName() {
      return PREFIX + fork.offset() + '-' + fork.id() + '-' + to + '-' + former + SUFFIX;
    }

    static @Nullable Step parse(String name) {
      if (!name.startsWith(PREFIX) || !name.endsWith(SUFFIX)) {
        return null;
      }
      String[] fields =
          name.substring(PREFIX.length(), name.length() - SUFFIX.length()).split("-", -1);
      if (fields.length != 4) {
        return null;
      }
      long offset = SegmentName.parseOffset(fields[0], 0, fields[0].length());
      ReplicationId id = ReplicationId.tryParse(fields[1]);
      long to = SegmentName.parseOffset(fields[2], 0, fields[2].length());
      ReplicationId former = ReplicationId.tryParse(fields[3]);
      return offset < 0 || id == null || to < offset || former == null
          ? null
          : new Step(new DivergencePoint(id, offset), to, former);
    }

    CutName cut() {
      return new CutName(former, fork.offset(), to);
    }
  }

  /**
   * Truncates the AOF to complete a rollback (steps 3 to 7 in the class comment). Safe to repeat
   * after any interruption.
   */
  static Manifest finish(
      LogOptions options,
      SegmentStore store,
      Ledger ledger,
      long nowMillis,
      Step step,
      ReplicationHistory history)
      throws IOException {
    long end = step.fork().offset();
    LogFiles files = LogFiles.list(store);
    SuspectCommands.removeFrom(store, end);
    BaseName base = null;
    for (BaseName each : files.bases()) {
      if (each.offset() > end) {
        store.delete(each.fileName());
      } else {
        base = each;
      }
    }
    List<SegmentName> kept = new ArrayList<>();
    for (SegmentName segment : files.segments()) {
      if (segment.startOffset() > end) {
        moveToCutFile(store, segment, step.former());
      } else if (segment.startOffset() < end) {
        kept.add(segment);
      }
    }
    if (!kept.isEmpty()) {
      shorten(store, kept.getLast(), end);
    }
    SegmentName open = new SegmentName(end);
    if (!store.exists(open.fileName())) {
      store.create(open.fileName()).close();
    }
    kept.add(open);
    store.syncDirectory();
    for (LedgerRecord record : ledgerRecords(step, nowMillis, history)) {
      ledger.append(record);
    }
    ledger.sync();
    Manifest manifest = StockBarrier.flagMissingSelect(store, manifest(base, kept));
    manifest.write(store, options.name());
    store.rename(step.fileName(), step.cut().fileName());
    store.syncDirectory();
    return manifest;
  }

  /**
   * Returns the ledger records that describe a rollback. They make recovery ignore the old metadata
   * for offsets past the divergence point.
   */
  static List<LedgerRecord> ledgerRecords(Step step, long nowMillis, ReplicationHistory history) {
    long end = step.fork().offset();
    return List.of(
        new LedgerRecord.Cut(end, end, step.to() - end, nowMillis),
        new LedgerRecord.HistoryChanged(end, nowMillis, history));
  }

  private static void moveToCutFile(SegmentStore store, SegmentName segment, ReplicationId former)
      throws IOException {
    long bytes;
    try (SegmentFile file = store.open(segment.fileName())) {
      bytes = file.size();
      file.sync();
    }
    if (bytes == 0) {
      store.delete(segment.fileName());
      return;
    }
    long from = segment.startOffset();
    store.rename(segment.fileName(), new CutName(former, from, from + bytes).fileName());
  }

  private static void shorten(SegmentStore store, SegmentName segment, long end)
      throws IOException {
    try (SegmentFile file = store.open(segment.fileName())) {
      // This is the last uncompressed segment that the rollback keeps. If compressed segments
      // follow it, it already ends before the truncation offset, and its size must not change.
      file.truncate(Math.min(file.size(), end - segment.startOffset()));
      file.sync();
    }
  }

  private static Manifest manifest(@Nullable BaseName base, List<SegmentName> segments) {
    Manifest manifest = new Manifest(base, base == null ? 0 : 1, List.of());
    for (SegmentName segment : segments) {
      if (base == null || segment.startOffset() >= base.offset()) {
        manifest = manifest.plus(segment);
      }
    }
    return manifest;
  }

  /** Returns the state of the truncated AOF after {@link #finish}. */
  static RecoveredLog truncatedLog(
      Manifest manifest,
      Segment[] before,
      List<Base> bases,
      boolean beganEmpty,
      long beganAt,
      long fetchedUpTo,
      DivergencePoint fork,
      ReplicationHistory history,
      long now,
      long monotonicMillis) {
    long end = fork.offset();
    List<Segment> kept = new ArrayList<>();
    for (Segment segment : before) {
      if (segment.start() < end) {
        kept.add(
            segment.end(end) <= end && segment.isSealed()
                ? segment
                : endedAt(segment, end, now, monotonicMillis));
      }
    }
    Segment open = new Segment(new SegmentName(end));
    kept.add(open);
    List<Base> left = bases.stream().filter(base -> base.start() <= end).toList();
    BaseInfo newest = left.isEmpty() ? null : left.getFirst().info();

    long from = newest == null ? kept.getFirst().start() : newest.offset();
    Recovery recovery =
        new Recovery(
            newest,
            kept.stream()
                .map(each -> each.info(end))
                .filter(i -> i.range().start() >= from)
                .toList(),
            from,
            end,
            history,
            false,
            false,
            0,
            false,
            List.of());
    return new RecoveredLog(
        manifest,
        true,
        kept,
        left,
        beganEmpty,
        beganAt,
        fetchedUpTo,
        new CRC32C(),
        recovery,
        new LateSteps());
  }

  /**
   * Returns a truncated segment without a checksum. The checksum is computed when the segment is
   * first sent to a replica.
   */
  private static Segment endedAt(Segment longer, long end, long now, long monotonicMillis) {
    Segment shorter = new Segment(longer.name());
    shorter.seal(end, null, now, monotonicMillis);
    return shorter;
  }
}

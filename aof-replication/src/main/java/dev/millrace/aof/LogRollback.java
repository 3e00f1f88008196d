package dev.millrace.aof;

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
 * The discarded writes are saved in files outside the AOF ({@link CutName}). A crash leaves either
 * the original or the truncated AOF. The table shows the steps, and what a crash at each step
 * leaves:
 *
 * <pre>
 * 1. copy the discarded tail of the segment,      crash: a temporary file, removed at startup
 *    fsync it (LogCut)
 * 2. rename the copy (or the segment, if all of   from here on, recovery finishes the rollback
 *    it is discarded) to rollback-‹offset›-…;
 *    fsync the directory
 * 3. delete later bases                           crash: the same
 * 4. rename later segments to cut-…, truncate     crash: the same
 *    the last one, create a new one; fsync
 * 5. record it in the ledger, fsync               crash: the same
 * 6. replace the manifest                         crash: the same
 * 7. rename rollback-… to cut-…, fsync the
 *    directory
 * </pre>
 */
final class LogRollback {
  private static final String PREFIX = "rollback-";
  private static final String SUFFIX = ".aof";

  private LogRollback() {}

  /**
   * Describes a rollback in progress. The fields are encoded in the name of the rollback-* file, so
   * that recovery can finish the rollback after a crash.
   *
   * @param fork the new end of the AOF, and the replication ID at that offset
   * @param to the end offset of the discarded bytes that the file holds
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

  /** Completes a started rollback (steps 3 to 7 above). Safe to repeat after any interruption. */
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
      // This segment may end before the AOF's new end, if compressed segments follow it. Keep its
      // size in that case.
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
      DivergencePoint fork,
      ReplicationHistory history,
      long now) {
    long end = fork.offset();
    List<Segment> kept = new ArrayList<>();
    for (Segment segment : before) {
      if (segment.start() < end) {
        kept.add(
            segment.end(end) <= end && segment.isSealed() ? segment : endedAt(segment, end, now));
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
    return new RecoveredLog(manifest, true, kept, left, new CRC32C(), recovery, new LateSteps());
  }

  /**
   * Returns a truncated segment without a checksum. The checksum is computed when the segment is
   * first sent to a replica.
   */
  private static Segment endedAt(Segment longer, long end, long now) {
    Segment shorter = new Segment(longer.name());
    shorter.seal(end, null, now);
    return shorter;
  }
}

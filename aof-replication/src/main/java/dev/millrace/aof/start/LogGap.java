package dev.millrace.aof.start;

import dev.millrace.aof.core.Base;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.FinishedBase;
import dev.millrace.aof.core.LateSteps;
import dev.millrace.aof.core.RecoveredLog;
import dev.millrace.aof.core.Recovery;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.GapName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.backlog.ReplicationHistory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Continues an AOF at a later base of the same history, and keeps its files. The stream between its
 * end and that base is a gap, until a {@code SegmentImport} has closed it.
 *
 * <pre>
 * 1. Create the marker of the gap, give the base its name, create an empty segment at its offset,
 *    and fsync the directory.
 * 2. Record in the ledger that the AOF goes on, and fsync the ledger.
 * 3. Replace the manifest.
 * 4. Record the base in the ledger, and delete the empty segment at the start of the gap.
 * </pre>
 *
 * <p>After a crash before step 3, startup loads the AOF as it was, and deletes the three new files
 * as it deletes any that the manifest has not reached. After a later crash it loads the new base.
 */
public final class LogGap {
  private LogGap() {}

  /**
   * Makes the change on disk, and returns the resulting AOF.
   *
   * @param before the stored segments, of which the last must be empty
   */
  public static RecoveredLog open(
      Catalog log, Segment[] before, FinishedBase draft, ReplicationHistory history)
      throws IOException {
    long from = log.writtenOffset();
    long to = draft.offset();
    if (before[before.length - 1].start() != from || to <= from) {
      throw new IOException("the AOF has no segment that ends before the base at offset " + to);
    }
    BaseName base = new BaseName(to);
    Segment open = new Segment(new SegmentName(to));
    Manifest manifest = new Manifest(base, 1, List.of()).plus(open.name());
    write(log, draft, manifest, history);

    long monotonicMillis = log.environment().monotonicMillis();
    List<Segment> segments = new ArrayList<>(Arrays.asList(before));
    segments.removeLast();
    segments.add(Segment.gap(from, to, log.nowMillis(), monotonicMillis));
    segments.add(open);
    BaseInfo info = BaseInfo.of(log.store(), base, draft.bytes());
    List<Base> bases = new ArrayList<>(log.baseFiles());
    bases.addFirst(Base.trusted(info, draft.crc32c(), draft.stamp(), monotonicMillis));
    Recovery recovery =
        new Recovery(
            info, List.of(open.info(to)), to, to, history, false, false, 0, false, List.of());
    return new RecoveredLog(
        manifest,
        true,
        segments,
        bases,
        log.storesEmptyStart(),
        log.beganAt(),
        log.fetchedUpTo(),
        new CRC32C(),
        recovery,
        new LateSteps());
  }

  private static void write(
      Catalog log, FinishedBase draft, Manifest manifest, ReplicationHistory history)
      throws IOException {
    SegmentStore store = log.store();
    Ledger ledger = log.ledger();
    long from = log.writtenOffset();
    long to = draft.offset();
    long now = log.nowMillis();
    String marker = new GapName(from).fileName();
    store.delete(marker);
    store.create(marker).close();
    store.rename(draft.temporaryName(), new BaseName(to).fileName());
    store.create(new SegmentName(to).fileName()).close();
    store.syncDirectory();

    // This also supersedes the record of a clean stop, which would end the replication ID there.
    ledger.append(new LedgerRecord.HistoryChanged(from, now, history));
    if (log.storesEmptyStart() && log.storedBases().isEmpty()) {
      ledger.append(new LedgerRecord.BeganEmpty(now));
    }
    ledger.sync();
    manifest.write(store, log.options().name());

    ledger.append(new LedgerRecord.BaseAdopted(to, draft.bytes(), now, draft.crc32c()));
    ledger.append(new LedgerRecord.Retired(from, from, now, "it is empty, and a gap follows"));
    ledger.append(new LedgerRecord.Rolled(to, now));
    ledger.syncUnlessDiskFull();
    store.delete(new SegmentName(from).fileName());
  }
}

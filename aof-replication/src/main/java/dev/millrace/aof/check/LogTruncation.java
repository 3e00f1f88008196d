package dev.millrace.aof.check;

import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.directory.LogFiles;
import dev.millrace.aof.directory.SegmentFiles;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.GapName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.StreamScanner;
import dev.millrace.aof.ledger.ChronicleLedger;
import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.FileAlreadyExistsException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Discards the tail of an AOF so that a server can start from the rest: {@code millrace aof
 * truncate DIR OFFSET}. Run only by an operator, with the server stopped.
 *
 * <pre>
 * 1. record it in the ledger, fsync         crash: nothing is lost yet; run it again
 * 2. write a shorter manifest               crash: unlisted segments remain; run it again
 * 3. delete later segments, newest first    crash: the same
 * 4. truncate the segment, fsync            the AOF now ends at the offset
 * </pre>
 *
 * <p>Without a manifest, the offset may be in a compressed segment, which is then decompressed
 * first. Recovery decompresses any other segments that it needs.
 */
public final class LogTruncation {
  private static final Logger LOG = LoggerFactory.getLogger(LogTruncation.class);

  private LogTruncation() {}

  /**
   * Truncates the AOF at the last command boundary at or before {@code offset}.
   *
   * @return the new end offset
   * @throws IllegalArgumentException if {@code offset} precedes the first segment or the base
   */
  public static long truncate(
      LogOptions options,
      SegmentStore store,
      Ledger.Source ledgers,
      StreamScanner scanner,
      LongSupplier clockMillis,
      long offset)
      throws IOException {
    if (store.exists(LogFiles.REPLICAS_ONLY)) {
      throw new FileAlreadyExistsException(
          store.directory() + " is an AOF kept only for replicas; it needs no repair");
    }
    LogFiles files = LogFiles.list(store);
    Manifest manifest = Manifest.read(store, options.name());
    // Without a manifest, a start loads the newest base.
    BaseName base =
        manifest != null
            ? manifest.base()
            : files.bases().isEmpty() ? null : files.bases().getLast();
    if (base != null && base.offset() > offset) {
      throw new IllegalArgumentException("the base is after offset " + offset + ": " + base);
    }
    SegmentName lost = new SegmentName(offset);
    boolean isListed =
        manifest != null
            && manifest.segments().stream().anyMatch(entry -> entry.segment().equals(lost));
    if ((isListed || files.gaps().contains(new GapName(offset)))
        && !files.allSegments().contains(lost)) {
      // The AOF is to end where a missing segment or a gap began.
      store.create(lost.fileName()).close();
      files = LogFiles.list(store);
    }
    SegmentName last = null;
    List<SegmentName> later = new ArrayList<>();
    for (SegmentName name : files.allSegments()) {
      if (name.startOffset() <= offset) {
        last = name;
      } else {
        later.addFirst(name);
      }
    }
    if (last == null) {
      throw new IllegalArgumentException("the AOF does not reach back to offset " + offset);
    }
    if (!files.segments().contains(last)) {
      SegmentFiles.expand(store, last, offset - last.startOffset());
    }
    store.delete(last.compressedFileName());
    long end = wholeCommandsEnd(store, last, scanner, offset);
    recordCut(ledgers, new LedgerRecord.Cut(last.startOffset(), end, 0, clockMillis.getAsLong()));
    shorten(options, store, manifest, end);
    for (SegmentName name : later) {
      SegmentFiles.delete(store, name);
    }
    try (SegmentFile file = store.open(last.fileName())) {
      file.truncate(end - last.startOffset());
      file.sync();
    }
    store.syncDirectory();
    return end;
  }

  /** Returns a source that opens the ledger in the directory of {@code store}. */
  public static Ledger.Source ledgerOf(SegmentStore store) {
    return ChronicleLedger.in(Environment.SYSTEM, store);
  }

  /** Returns the last command or transaction boundary at or before {@code offset}. */
  static long wholeCommandsEnd(
      SegmentStore store, SegmentName name, StreamScanner scanner, long offset) throws IOException {
    try (SegmentFile file = store.openToRead(name.fileName());
        Arena arena = Arena.ofShared()) {
      long bytes = Math.min(file.size(), offset - name.startOffset());
      return name.startOffset() + scanner.wholeUnitsEnd(file.map(arena, bytes));
    }
  }

  private static void recordCut(Ledger.Source ledgers, LedgerRecord.Cut cut) throws IOException {
    try (Ledger ledger = ledgers.open(false)) {
      ledger.append(cut);
      ledger.sync();
    } catch (IOException e) {
      // Safe to continue: recovery replaces an unreadable ledger.
      LOG.warn("Cannot record the truncation in the ledger: {}", e.toString());
    }
  }

  private static void shorten(
      LogOptions options, SegmentStore store, @Nullable Manifest manifest, long end)
      throws IOException {
    if (manifest == null) {
      return;
    }
    List<Manifest.Entry> kept =
        manifest.segments().stream().filter(e -> e.segment().startOffset() <= end).toList();
    manifest.withSegments(kept).write(store, options.name());
  }
}

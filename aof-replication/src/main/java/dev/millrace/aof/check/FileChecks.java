package dev.millrace.aof.check;

import dev.millrace.aof.check.SendCheck.Scope;
import dev.millrace.aof.core.Base;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.CheckedFile;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.core.Verification;
import dev.millrace.aof.files.FileStamp;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.StreamScanner;
import dev.millrace.aof.integrity.Checksums;
import dev.millrace.aof.integrity.SuspectCommands;
import dev.millrace.aof.ledger.LedgerRecord;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects segments and base snapshots that were deleted, changed or corrupted while the server is
 * running.
 *
 * <p>Law L8: a file is verified before it is first sent, and again whenever its {@link FileStamp}
 * has changed. A bad file is reported once and never served again. If a restart would need the bad
 * file, the server repairs the AOF by writing a new base. Retention then deletes the bad file and
 * all older files.
 *
 * <p>Threads: {@link #badFiles} and {@link #repairOffset} never block. Methods that do I/O may be
 * called by any thread except the executor.
 */
public final class FileChecks {
  private static final Logger LOG = LoggerFactory.getLogger(FileChecks.class);

  /** Returned by {@link #repairOffset} when all files needed for a restart are intact. */
  public static final long NO_REPAIR = -1;

  /**
   * The length of the AOF tail that is checked at shutdown. The check reads each segment in that
   * tail that has never been verified.
   */
  private static final long RECENT_BYTES = 128L << 20;

  private final Catalog log;
  private final SegmentStore store;
  private final StreamScanner scanner;
  private final AtomicLong badFiles = new AtomicLong();
  private volatile List<Long> doubts = List.of();

  public FileChecks(Catalog log, StreamScanner scanner) {
    this.log = log;
    this.store = log.store();
    this.scanner = scanner;
  }

  Catalog catalog() {
    return log;
  }

  /** How many files were found missing or corrupt since the AOF was opened. */
  public long badFiles() {
    return badFiles.get();
  }

  /**
   * Returns the number of AOF commands that a power cut may have corrupted. The server has loaded
   * these commands anyway. Never blocks.
   */
  public int doubts() {
    return doubts.size();
  }

  /**
   * Reloads the marker files that flag commands possibly corrupted by a power cut ({@link
   * SuspectCommands}).
   */
  public void readDoubts() throws IOException {
    doubts = SuspectCommands.in(store);
  }

  /** Called once the commands from this offset on are gone, so that they cause no full sync. */
  public void forgetDoubtsFrom(long end) {
    doubts = doubts.stream().filter(offset -> offset < end).toList();
  }

  /**
   * Returns the minimum offset for a new base snapshot that repairs the AOF. With such a base, a
   * restart no longer needs any missing or corrupt file. Returns {@link #NO_REPAIR} if no repair is
   * needed.
   */
  public long repairOffset() {
    List<Base> all = log.baseFiles();
    long from = all.isEmpty() ? 0 : all.getFirst().start();
    long offset = !all.isEmpty() && all.getFirst().isBad() ? from : NO_REPAIR;
    for (Segment segment : log.segments()) {
      if (segment.isBad() && segment.start() >= from) {
        offset = segment.end(log.writtenOffset());
      }
    }
    return offset;
  }

  /** Whether a restart would fail, or find wrong data. */
  public boolean needsRepair() {
    return repairOffset() != NO_REPAIR;
  }

  /** The CRC-32C of a base; null if unknown, or if the base is deleted or corrupt. Never blocks. */
  public @Nullable Integer checksumOf(BaseInfo base) {
    Base file = intact(base);
    return file == null ? null : file.content().crc32c();
  }

  /** As {@link #checksumOf}, but of the head by which a provisional identity names the base. */
  public @Nullable Integer headChecksumOf(BaseInfo base) {
    Base file = intact(base);
    return file == null ? null : file.headCrc32c();
  }

  private @Nullable Base intact(BaseInfo base) {
    for (Base file : log.baseFiles()) {
      if (file.info().equals(base) && !file.isBad()) {
        return file;
      }
    }
    return null;
  }

  /**
   * Opens a base snapshot whose checksum was already sent to a replica. Throws if an AOF rewrite
   * has replaced the file in the meantime.
   */
  public SegmentFile openAnnounced(BaseInfo base, int crc32c) throws IOException {
    requireIntact(base);
    List<SegmentFile> opened = new ArrayList<>(1);
    // Compare the checksum and open the file under the AOF's lock. An AOF rewrite replaces the file
    // before it updates the recorded checksum, so we could otherwise open the wrong file.
    log.edit(_ -> {
      if (Objects.equals(checksumOf(base), crc32c)) {
        opened.add(store.openToRead(new BaseName(base.offset()).fileName()));
      }
    });
    if (opened.isEmpty()) {
      throw new IOException("the base at offset " + base.offset() + " was replaced or deleted");
    }
    return opened.getFirst();
  }

  /**
   * Verifies a base that loading cannot verify, because it was written with {@code rdbchecksum no}
   * and ends with zeros instead of a checksum. Reads only the end of any other base.
   */
  public void checkBeforeLoading(BaseInfo base) throws IOException {
    Integer recorded = checksumOf(base);
    if (recorded == null || base.bytes() < Long.BYTES) {
      return;
    }
    ByteBuffer end = ByteBuffer.allocate(Long.BYTES);
    try (SegmentFile file = store.openToRead(new BaseName(base.offset()).fileName())) {
      if (file.readFully(end, base.bytes() - Long.BYTES)
          && end.getLong(0) == 0
          && Checksums.crc32c(file, base.bytes()) != recorded) {
        throw new IOException(
            base.path()
                + ": checksum mismatch; restore the file from a backup, or load it as it is with --rdbchecksum no");
      }
    }
  }

  /** Checks the segments that a replica at {@code offset} needs, before its resync is accepted. */
  public void checkFrom(long offset) throws IOException {
    for (Segment segment : log.segments()) {
      if (segment.end(Long.MAX_VALUE) > offset) {
        check(segment);
      }
    }
  }

  /** Throws unless all segments from {@code offset} on are intact. */
  public void requireIntactFrom(long offset) throws IOException {
    for (Segment segment : log.segments()) {
      if (segment.end(Long.MAX_VALUE) > offset) {
        new SendCheck(this, segment, Scope.ALL_FILES).complete();
      }
    }
  }

  /** Checks the base, segments and manifest that a restart needs. */
  public void checkForRestart() throws IOException {
    checkSegmentsForRestart();
    log.restoreManifest();
  }

  /**
   * Checks the base and segments that a restart needs. Verifies the checksum of each file whose
   * metadata ({@link FileStamp}) has changed.
   *
   * <p>Also verifies the recent segments that have never been verified. Another program may have
   * modified such a segment while the server was still appending to it, and the metadata would not
   * reveal that.
   */
  public void checkSegmentsForRestart() throws IOException {
    checkStampsForRestart();
    long from = log.bases().isEmpty() ? 0 : log.bases().getFirst().offset();
    long recent = log.writtenOffset() - RECENT_BYTES;
    for (Segment segment : log.segments()) {
      if (segment.start() >= from
          && segment.end(Long.MAX_VALUE) > recent
          && segment.verifiedMillis() == CheckedFile.NEVER) {
        verify(segment);
      }
    }
  }

  private void checkStampsForRestart() throws IOException {
    List<Base> all = log.baseFiles();
    if (!all.isEmpty()) {
      check(all.getFirst());
    }
    checkFrom(all.isEmpty() ? 0 : all.getFirst().start());
  }

  /** Returns all base files followed by all segments, each group newest first. */
  List<CheckedFile> files() {
    List<CheckedFile> all = new ArrayList<>(log.baseFiles());
    all.addAll(Arrays.asList(log.segments()).reversed());
    return all;
  }

  /**
   * Compares a file's length and {@link FileStamp} with the recorded values. Verifies the checksum
   * if the stamp has changed.
   */
  void check(CheckedFile file) throws IOException {
    if (file.isBad()) {
      return;
    }
    // Read the written offset first, because the journal may extend or seal the open segment during
    // this check. An offset read later could lie beyond the file length that we saw, and the file
    // would look truncated.
    long written = log.writtenOffset();
    CheckedFile.Content content = file.content();
    long bytes =
        content.isComplete()
            ? content.bytes() - file.savedBytes()
            : Math.max(0, written - file.start());
    FileStamp stamp = store.stamp(file.fileName());
    FileStamp known = file.stamp();
    if (stamp == null && bytes == 0 && file instanceof Segment open) {
      recreate(open);
    } else if (stamp == null) {
      markBad(file, "is missing");
    } else if (content.isComplete() ? stamp.bytes() != bytes : stamp.bytes() < bytes) {
      markBad(file, "has " + stamp.bytes() + " bytes instead of " + bytes);
    } else if (content.isComplete() && known == null) {
      file.stamp(stamp);
    } else if (content.isComplete() && !stamp.equals(known)) {
      verify(file);
    }
  }

  /** Throws unless the base is intact. */
  public void requireIntact(BaseInfo base) throws IOException {
    long read;
    do {
      read = verifyStep(base);
    } while (read > 0);
  }

  /**
   * Verifies a part of a base. Returns the number of bytes read, or 0 once opening the base has
   * nothing left to verify.
   */
  public long verifyStep(BaseInfo base) throws IOException {
    for (Base file : log.baseFiles()) {
      if (file.start() == base.offset()) {
        return new SendCheck(this, file, Scope.COMPLETE_FILES).step();
      }
    }
    return 0;
  }

  Verification newVerification(CheckedFile file) throws IOException {
    return new Verification(store, file);
  }

  /** Verifies the whole file synchronously. */
  public void verify(CheckedFile file) throws IOException {
    if (!file.isBad() && file.content().bytes() > 0) {
      Verification verification = newVerification(file);
      verification.advance(Long.MAX_VALUE);
      recordResult(verification);
    }
  }

  /** Records the result of a completed verification. */
  public void recordResult(Verification done) throws IOException {
    CheckedFile file = done.file();
    CheckedFile.Content content = done.content();
    String problem = done.problem();
    if (problem == null && content.crc32c() == null) {
      boolean hasChanged = file.stamp() != null && !Objects.equals(file.stamp(), done.stamp());
      problem =
          file instanceof Base && hasChanged
              ? "was changed, and its checksum is not known"
              : acceptChecksum(file, content.bytes(), done.crc32c());
    }
    if (problem != null) {
      markBad(file, problem);
    } else if (content.isComplete()) {
      file.stamp(done.stamp());
      file.verified(log.environment().monotonicMillis());
    }
  }

  /**
   * Accepts a newly computed checksum for a file whose recorded checksum was lost. For a segment,
   * first checks that the file consists of complete commands. Returns the problem found, or null.
   */
  private @Nullable String acceptChecksum(CheckedFile file, long bytes, int crc32c)
      throws IOException {
    if (file instanceof Segment segment) {
      try (SegmentFile open = file.open(store);
          Arena arena = Arena.ofShared()) {
        MemorySegment content = open.map(arena, bytes);
        if (scanner.wholeUnitsEnd(content) != bytes) {
          return "is corrupt (not whole commands)";
        }
        if (TailCheck.of(store, segment.name(), content, segment.start(), scanner)
            .torn()
            .isPresent()) {
          return "is corrupt (wrong checksum of a command)";
        }
      }
      long end = segment.start() + bytes;
      log.ledger()
          .append(new LedgerRecord.Sealed(segment.start(), end, segment.sealedMillis(), crc32c));
    }
    file.recordChecksum(crc32c);
    return null;
  }

  /**
   * Marks a file as missing or corrupt. Does nothing if the server itself has just deleted or
   * replaced the file, which is checked under the AOF's lock.
   */
  public void markBad(CheckedFile file, String problem) throws IOException {
    log.edit(_ -> {
      if (file.isBad() || !files().contains(file)) {
        return;
      }
      file.problem(problem);
      badFiles.incrementAndGet();
      LOG.error(
          "AOF file {} {}. {}",
          store.directory().resolve(file.fileName()),
          problem,
          consequence(file));
    });
  }

  private String consequence(CheckedFile file) {
    List<BaseInfo> all = log.bases();
    if (all.isEmpty() || file.start() >= all.getFirst().offset()) {
      return "A restart needs it: repairing the AOF with a new base from the dataset in memory.";
    }
    return file instanceof Segment
        ? "A restart does not need it, but replicas that have not received it need a full sync."
        : "A restart does not need it, but a rollback to before the newest base needs a full sync.";
  }

  /**
   * Recreates the open segment's file after another program has deleted it. The file was still
   * empty, so no data was lost.
   *
   * <p>Other lost files are repaired by writing a new base snapshot. That would not help here: a
   * base replaces only the segments before it, and this empty segment would come after it.
   */
  private void recreate(Segment empty) throws IOException {
    log.edit(_ -> {
      if (empty == log.openSegment() && !store.exists(empty.fileName())) {
        store.create(empty.fileName()).close();
        store.syncDirectory();
        empty.markRecreated();
        LOG.warn(
            "AOF file {} was missing and has been recreated; it was empty.",
            store.directory().resolve(empty.fileName()));
      }
    });
  }
}

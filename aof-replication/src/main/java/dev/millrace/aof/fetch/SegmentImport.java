package dev.millrace.aof.fetch;

import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.Edit;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.directory.CompressedSegment;
import dev.millrace.aof.directory.TemporaryNames;
import dev.millrace.aof.files.DiskStep;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.GapName;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.integrity.Checksums;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.aof.retention.LogRetention;
import dev.millrace.backlog.Check;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Extends an AOF backwards by segments of another AOF with the same history, newest first. Each
 * goes through these steps:
 *
 * <pre>
 * 1. Receive the segment in a temporary file.
 * 2. Read the file back, compare it with the sender's checksum (law L8), and fsync it.
 * 3. Record the checksum in the ledger, and fsync the ledger.
 * 4. Give the file its final name, and make it the first segment.
 * 5. Fsync the directory.
 * </pre>
 *
 * <p>A segment may arrive while the one before it takes steps 2 to 5. One that closes a gap joins
 * the files before that gap to the AOF.
 *
 * <p>A crash may leave the temporary files, which startup deletes. No new gap arises (law L2), and
 * the manifest does not change, because a restart does not need these segments. A full sync or a
 * rollback does not wait for an import, which then fails.
 *
 * <p>Owned by: one thread, and another for each {@link Received}; never the executor, which may
 * only create it. An AOF has one at a time.
 */
public final class SegmentImport implements AutoCloseable {

  private static final long STEP_BYTES = 4 << 20;

  /** The bytes of a segment's file, as the sender has stored them. */
  public interface Source {
    /** Returns between 1 and {@code bytesMax} bytes. */
    ByteBuffer next(long bytesMax) throws IOException;
  }

  private final Catalog log;
  private final SegmentStore store;
  private final LogRetention retention;
  private final long generation;
  private final DiskStep proceed;
  private int receivedCount;

  /**
   * Binds the import to the history that the AOF has now.
   *
   * @param proceed called between steps; throws to cancel the import
   */
  public SegmentImport(Catalog log, LogRetention retention, DiskStep proceed) {
    this.log = log;
    this.store = log.store();
    this.retention = retention;
    this.generation = log.generation();
    this.proceed = proceed;
  }

  /** The offset at which the next segment must end. */
  public long end() {
    return retention.firstOffset();
  }

  /** The start of the gap before {@link #end}, beyond which no segment may reach; -1 if none. */
  public long gapStart() {
    List<Segment> former = log.formerSegments();
    return former.isEmpty() ? -1 : former.getLast().start();
  }

  /** Whether no full sync or rollback has replaced the AOF since this import was created. */
  public boolean isOfCurrentLog() {
    return log.generation() == generation && !log.isClosed();
  }

  /** The limit for which retention would delete the segment again; null if it would keep it. */
  public @Nullable RetentionLimit refusal(SegmentOffer offer) throws IOException {
    if (log.held().start() > end()) {
      return RetentionLimit.BAD_SEGMENT;
    }
    if (spareBytes() < 2 * offer.storedBytes()) {
      return RetentionLimit.VOLUME;
    }
    long freeBytes = store.usableBytes() - offer.storedBytes();
    return retention.limitAgainst(segmentOf(offer, 0), freeBytes);
  }

  /** The free space, less that of the next base, for which a fetch must always leave room. */
  private long spareBytes() throws IOException {
    long baseBytes = log.bases().stream().limit(1).mapToLong(BaseInfo::bytes).sum();
    return store.usableBytes() - Math.max(baseBytes, log.reservation().reservedBytes());
  }

  /**
   * Receives a segment (step 1). After a failure, the AOF is as it was. Of those received before,
   * only the last may be unfinished.
   *
   * @param crc32c the checksum of the plain bytes
   */
  public Received receive(SegmentOffer offer, int crc32c, Source source) throws IOException {
    Check.that(log.isRecoverable() && !log.bases().isEmpty(), "only a base makes history optional");
    String temporary =
        TemporaryNames.FETCHING.get(receivedCount++ % TemporaryNames.FETCHING.size());
    runLocked(_ -> {
      store.delete(temporary);
      store.create(temporary).close();
    });
    SegmentFile file = store.open(temporary);
    try {
      write(offer, source, file);
    } catch (IOException | RuntimeException e) {
      file.close();
      throw e;
    }
    return new Received(offer, crc32c, file);
  }

  /** A segment in its temporary file. */
  public final class Received implements AutoCloseable {
    private final SegmentOffer offer;
    private final int crc32c;
    private final Segment segment;
    // Stays open, so that the fsync reports any error of an earlier write.
    private final SegmentFile file;

    private Received(SegmentOffer offer, int crc32c, SegmentFile file) {
      this.offer = offer;
      this.crc32c = crc32c;
      this.segment = segmentOf(offer, crc32c);
      this.file = file;
    }

    /** Takes steps 2 and 3. The segment after this one must be part of the AOF. */
    public void store() throws IOException {
      // The disk writes meanwhile.
      verify(file.name(), offer, crc32c);
      file.sync();
      runLocked(_ -> {
        requireFit();
        log.ledger()
            .append(
                new LedgerRecord.Sealed(
                    offer.start(), offer.end(), segment.sealedMillis(), crc32c));
      });
      // Recovery deletes a compressed segment whose checksum is not in the ledger.
      log.ledger().syncUnlessDiskFull();
    }

    /** Takes steps 4 and 5. */
    public void add() throws IOException {
      // Retention may have yet to delete an earlier file of the same name.
      log.afterDeletions(() -> runLocked(this::install));
    }

    private void install(Edit edit) throws IOException {
      requireFit();
      boolean closesGap = offer.start() == gapStart();
      store.rename(file.name(), segment.fileName());
      edit.prepend(segment);
      // Before the marker goes, or a power failure could leave an unmarked gap.
      store.syncDirectory();
      if (closesGap) {
        store.delete(new GapName(offer.start()).fileName());
      }
    }

    private void requireFit() throws IOException {
      if (offer.end() != end() || offer.start() < gapStart()) {
        throw new IOException("the AOF no longer begins at offset " + offer.end());
      }
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }

  private Segment segmentOf(SegmentOffer offer, int crc32c) {
    Segment plain = new Segment(new SegmentName(offer.start()));
    plain.seal(
        offer.end(),
        crc32c,
        log.nowMillis() - offer.ageMillis(),
        log.environment().monotonicMillis() - offer.ageMillis());
    return offer.isCompressed() ? plain.compressed(offer.storedBytes()) : plain;
  }

  private void write(SegmentOffer offer, Source source, SegmentFile file) throws IOException {
    for (long at = 0; at < offer.storedBytes(); ) {
      ByteBuffer bytes = source.next(offer.storedBytes() - at);
      long next = at + bytes.remaining();
      // The server's own writes come first, and retention cannot delete this file.
      if (next / STEP_BYTES > at / STEP_BYTES && spareBytes() < next) {
        throw new IOException("the volume has too little free space");
      }
      file.write(bytes, at);
      file.writeBehind(at, next);
      at = next;
      proceed.run();
    }
  }

  private void verify(String temporary, SegmentOffer offer, int expected) throws IOException {
    long plainBytes = offer.end() - offer.start();
    int crc32c = 0;
    try (SegmentFile file =
        offer.isCompressed()
            ? CompressedSegment.open(store, temporary)
            : store.openToRead(temporary)) {
      for (long at = 0; at < plainBytes; at += STEP_BYTES) {
        long bytes = Math.min(STEP_BYTES, plainBytes - at);
        crc32c = Checksums.combine(crc32c, Checksums.crc32c(file, at, bytes), bytes);
        proceed.run();
      }
      if (crc32c != expected || file.size() != plainBytes) {
        throw new IOException(
            "the segment at offset " + offer.start() + " has arrived with a wrong checksum");
      }
    }
  }

  private void runLocked(Edit.Step step) throws IOException {
    boolean isOpen =
        log.edit(edit -> {
          proceed.run();
          if (!isOfCurrentLog()) {
            throw new IOException("the AOF has been replaced");
          }
          step.run(edit);
        });
    if (!isOpen) {
      throw new IOException("the AOF is closed");
    }
  }

  /** Deletes the segments that have not been added. */
  @Override
  public void close() throws IOException {
    log.edit(_ -> {
      for (String temporary : TemporaryNames.FETCHING) {
        store.delete(temporary);
      }
    });
  }
}

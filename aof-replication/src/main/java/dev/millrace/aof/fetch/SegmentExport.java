package dev.millrace.aof.fetch;

import dev.millrace.aof.check.FileChecks;
import dev.millrace.aof.check.SendCheck;
import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.integrity.Checksums;
import dev.millrace.aof.read.SegmentPiece;
import dev.millrace.backlog.Check;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Reads one {@link SegmentOffer} for another server's {@link SegmentImport}. A whole segment is
 * read as it is stored, and a part of one as plain bytes. Nothing is readable until it is verified
 * (law L8).
 *
 * <p>Owned by: one thread at a time. The static methods do no I/O, so the executor may call them.
 */
public final class SegmentExport implements AutoCloseable {
  private static final long STEP_BYTES = 4 << 20;

  private final Catalog log;
  private final FileChecks checks;
  private final Pin pin;
  private final Segment segment;
  private final SegmentOffer offer;
  private final SendCheck check;

  // Null until the segment is verified.
  private @Nullable SegmentFile file;
  private long summedBytes;
  private int crc32c;

  private SegmentExport(
      Catalog log, FileChecks checks, Pin pin, Segment segment, long from, long end) {
    this.log = log;
    this.checks = checks;
    this.pin = pin;
    this.segment = segment;
    this.offer = offerOf(log, segment, end).from(from);
    this.check = new SendCheck(checks, segment, SendCheck.Scope.ALL_FILES);
  }

  /** The segment that leads up to {@code end}; null if the AOF cannot serve it. */
  public static @Nullable SegmentOffer offerBefore(Catalog log, long end) {
    Segment segment = log.segmentAt(end - 1);
    return segment == null || segment.start() < log.held().start() || end > log.writtenOffset()
        ? null
        : offerOf(log, segment, end);
  }

  /** Pins what {@link #offerBefore} describes, but nothing before {@code from}; null if none. */
  public static @Nullable SegmentExport open(Catalog log, FileChecks checks, long from, long end) {
    SegmentOffer offer = from < end ? offerBefore(log, end) : null;
    Pin pin = offer == null ? null : log.pinForReader(offer.start());
    if (pin == null) {
      return null;
    }
    Segment segment = log.addReader(pin.offset());
    if (segment == null) {
      pin.close();
      return null;
    }
    return new SegmentExport(log, checks, pin, segment, from, end);
  }

  private static SegmentOffer offerOf(Catalog log, Segment segment, long end) {
    long ageMillis =
        segment.isSealed() ? segment.ageMillis(log.environment().monotonicMillis()) : 0;
    long storedBytes = endsAt(segment, end) ? segment.storedBytes() : end - segment.start();
    return new SegmentOffer(segment.start(), end, storedBytes, Math.max(0, ageMillis));
  }

  private static boolean endsAt(Segment segment, long end) {
    return segment.isSealed() && segment.end(end) == end;
  }

  public SegmentOffer offer() {
    return offer;
  }

  public long verifyStep() throws IOException {
    requireHeld();
    long plainBytes = offer.end() - offer.start();
    if (file == null) {
      long read = check.step();
      if (read > 0) {
        return read;
      }
      file =
          offer.isCompressed()
              ? log.store().openToRead(segment.fileName())
              : segment.open(log.store());
      if (skippedBytes() == 0 && endsAt(segment, offer.end())) {
        crc32c = Check.present(segment.content().crc32c(), "the checksum of a verified segment");
        summedBytes = plainBytes;
      }
    }
    long bytes = Math.min(STEP_BYTES, plainBytes - summedBytes);
    if (bytes > 0) {
      crc32c =
          Checksums.combine(
              crc32c, Checksums.crc32c(file, skippedBytes() + summedBytes, bytes), bytes);
      summedBytes += bytes;
    }
    return bytes;
  }

  public int crc32c() {
    return crc32c;
  }

  public SegmentPiece content() {
    SegmentFile verified = Check.present(file, "the file of a verified segment");
    return new SegmentPiece(verified, skippedBytes(), offer.storedBytes(), offer.start());
  }

  private long skippedBytes() {
    return offer.start() - segment.start();
  }

  /** The segment before this one is probably asked for next. */
  public long verifyNextStep() throws IOException {
    Segment older = log.segmentAt(offer.start() - 1);
    return older == null || older.isBad() || skippedBytes() > 0
        ? 0
        : new SendCheck(checks, older, SendCheck.Scope.COMPLETE_FILES).step();
  }

  public void requireHeld() throws IOException {
    pin.requireNotRevoked();
  }

  @Override
  public void close() throws IOException {
    pin.close();
    segment.removeReader();
    if (file != null) {
      file.close();
    }
  }
}

package dev.millrace.aof;

import dev.millrace.aof.directory.CompressedSegment;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.backlog.Check;
import dev.millrace.backlog.OffsetRange;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One segment file of the AOF. The last segment is open for appending; all others are sealed.
 * Compression and decompression create a new instance, so that verification results for the old
 * file are never applied to the new file.
 *
 * <p>Owned by: the journal thread until the segment is sealed; any thread may read it.
 */
final class Segment extends CheckedFile {
  /** The storage format. */
  enum Form {
    PLAIN,
    /** Uncompressed, because compression was tried and saved too little space. */
    INCOMPRESSIBLE,
    COMPRESSED
  }

  private final SegmentName name;
  private final long savedBytes;
  private final KnownBoundaries boundaries;
  private final AtomicInteger readers = new AtomicInteger();
  private volatile Form form;
  // These fields need not be volatile. seal() sets them and then writes the volatile field
  // "content". A thread that sees the new content therefore also sees these times.
  private long sealedMillis;
  private long sealedMonotonicMillis;
  private volatile Content content = new Content(0, 0, false);
  private volatile boolean recreated;

  Segment(SegmentName name) {
    this(name, Form.PLAIN, 0, new KnownBoundaries());
  }

  private Segment(SegmentName name, Form form, long savedBytes, KnownBoundaries boundaries) {
    this.name = name;
    this.form = form;
    this.savedBytes = savedBytes;
    this.boundaries = boundaries;
  }

  /** Returns the compressed counterpart of this sealed segment. */
  Segment compressed(long storedBytes) {
    return inForm(Form.COMPRESSED, content.bytes() - storedBytes);
  }

  /** Returns the uncompressed counterpart of this sealed segment. */
  Segment expanded() {
    return inForm(Form.PLAIN, 0);
  }

  private Segment inForm(Form otherForm, long otherSavedBytes) {
    Segment other = new Segment(name, otherForm, otherSavedBytes, boundaries);
    other.sealedMillis = sealedMillis;
    other.sealedMonotonicMillis = sealedMonotonicMillis;
    other.content = content;
    return other;
  }

  Form form() {
    return form;
  }

  KnownBoundaries boundaries() {
    return boundaries;
  }

  void markIncompressible() {
    form = Form.INCOMPRESSIBLE;
  }

  @Override
  long savedBytes() {
    return savedBytes;
  }

  /** The size of a sealed segment's file. */
  long storedBytes() {
    return content.bytes() - savedBytes;
  }

  @Override
  SegmentFile open(SegmentStore store) throws IOException {
    return form == Form.COMPRESSED ? CompressedSegment.open(store, fileName()) : super.open(store);
  }

  /** Call only from {@link HeldSegments#addReader}. */
  void addReader() {
    readers.incrementAndGet();
  }

  void removeReader() {
    readers.decrementAndGet();
  }

  /**
   * Whether anyone is reading the segment. If so, the segment must not be compressed, because the
   * reader may be about to open the uncompressed file.
   */
  boolean hasReaders() {
    return readers.get() > 0;
  }

  SegmentName name() {
    return name;
  }

  @Override
  String fileName() {
    return form == Form.COMPRESSED ? name.compressedFileName() : name.fileName();
  }

  @Override
  long start() {
    return name.startOffset();
  }

  /**
   * Returns the expected length and checksum. For the open segment, they cover only the bytes up to
   * the last checkpoint.
   */
  @Override
  Content content() {
    return content;
  }

  @Override
  void recordChecksum(int crc32c) {
    content = new Content(content.bytes(), crc32c, true);
  }

  boolean isSealed() {
    return content.isComplete();
  }

  /** End of a sealed segment, or {@code written} for the open one. */
  long end(long written) {
    Content now = content;
    return now.isComplete() ? start() + now.bytes() : Math.max(written, start());
  }

  long sealedMillis() {
    return sealedMillis;
  }

  /** The time since the segment was sealed. */
  long ageMillis(long monotonicMillis) {
    return monotonicMillis - sealedMonotonicMillis;
  }

  /** Records the checksum of the open segment up to {@code end}, which is a boundary. */
  void checkpoint(long end, int crc32c) {
    boundaries.add(end - start());
    content = new Content(end - start(), crc32c, false);
  }

  /** The wall clock gives a segment's age at a start; the monotonic clock continues it. */
  void seal(LedgerRecord.Sealed record, long wallMillis, long monotonicMillis) {
    long ageMillis = Math.max(0, wallMillis - record.millis());
    seal(record.end(), record.crc32c(), record.millis(), monotonicMillis - ageMillis);
  }

  void seal(long end, @Nullable Integer checksum, long millis, long monotonicMillis) {
    Check.that(!isSealed(), "a segment is sealed once");
    Check.that(
        end >= start(),
        "a segment cannot end before it starts: found %d, expected %d",
        end,
        start());
    sealedMillis = millis;
    sealedMonotonicMillis = monotonicMillis;
    content = new Content(end - start(), checksum, true);
  }

  /**
   * Records that the segment's file was recreated, because another program deleted it while it was
   * still empty.
   */
  void markRecreated() {
    recreated = true;
  }

  /**
   * Whether the file was deleted and recreated while it was empty. A writer's handle may then point
   * to the deleted file, so the writer must reopen the file before its first write.
   */
  boolean isRecreated() {
    return recreated;
  }

  SegmentInfo info(long written) {
    Content now = content;
    boolean sealed = now.isComplete();
    OffsetRange range = new OffsetRange(start(), end(written));
    return new SegmentInfo(
        name,
        range,
        range.lengthBytes() - savedBytes,
        sealed,
        sealed ? now.crc32c() : null,
        sealed ? sealedMillis : 0,
        isBad());
  }
}

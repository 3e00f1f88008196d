package dev.millrace.aof.core;

import dev.millrace.aof.directory.CompressedSegment;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.GapName;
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
public final class Segment extends CheckedFile {
  /** The storage format. */
  public enum Form {
    PLAIN,
    /** Uncompressed, because compression was tried and saved too little space. */
    INCOMPRESSIBLE,
    COMPRESSED,
    /**
     * Stands for a part of the stream that has yet to be fetched. Its file is a {@link GapName}.
     */
    GAP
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

  public Segment(SegmentName name) {
    this(name, Form.PLAIN, 0, new KnownBoundaries());
  }

  private Segment(SegmentName name, Form form, long savedBytes, KnownBoundaries boundaries) {
    this.name = name;
    this.form = form;
    this.savedBytes = savedBytes;
    this.boundaries = boundaries;
  }

  /** Returns the stand-in for {@code [from, to)}, which takes no space and ages from now on. */
  public static Segment gap(long from, long to, long millis, long monotonicMillis) {
    Segment gap = new Segment(new SegmentName(from), Form.GAP, to - from, new KnownBoundaries());
    gap.seal(to, null, millis, monotonicMillis);
    return gap;
  }

  /** Returns what is left of this gap once the stream from {@code end} on is there. */
  Segment gapUpTo(long end) {
    return gap(start(), end, sealedMillis, sealedMonotonicMillis);
  }

  public boolean isGap() {
    return form == Form.GAP;
  }

  /** Returns the compressed counterpart of this sealed segment. */
  public Segment compressed(long storedBytes) {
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

  public Form form() {
    return form;
  }

  public KnownBoundaries boundaries() {
    return boundaries;
  }

  public void markIncompressible() {
    form = Form.INCOMPRESSIBLE;
  }

  @Override
  public long savedBytes() {
    return savedBytes;
  }

  /** The size of a sealed segment's file. */
  public long storedBytes() {
    return content.bytes() - savedBytes;
  }

  @Override
  public SegmentFile open(SegmentStore store) throws IOException {
    return form == Form.COMPRESSED ? CompressedSegment.open(store, fileName()) : super.open(store);
  }

  /** Call only from {@link HeldSegments#addReader}. */
  void addReader() {
    readers.incrementAndGet();
  }

  public void removeReader() {
    readers.decrementAndGet();
  }

  /**
   * Whether anyone is reading the segment. If so, the segment must not be compressed, because the
   * reader may be about to open the uncompressed file.
   */
  public boolean hasReaders() {
    return readers.get() > 0;
  }

  public SegmentName name() {
    return name;
  }

  @Override
  public String fileName() {
    return switch (form) {
      case PLAIN, INCOMPRESSIBLE -> name.fileName();
      case COMPRESSED -> name.compressedFileName();
      case GAP -> new GapName(start()).fileName();
    };
  }

  @Override
  public long start() {
    return name.startOffset();
  }

  /**
   * Returns the expected length and checksum. For the open segment, they cover only the bytes up to
   * the last checkpoint.
   */
  @Override
  public Content content() {
    return content;
  }

  @Override
  public void recordChecksum(int crc32c) {
    content = new Content(content.bytes(), crc32c, true);
  }

  public boolean isSealed() {
    return content.isComplete();
  }

  /** End of a sealed segment, or {@code written} for the open one. */
  public long end(long written) {
    Content now = content;
    return now.isComplete() ? start() + now.bytes() : Math.max(written, start());
  }

  public long sealedMillis() {
    return sealedMillis;
  }

  /** The time since the segment was sealed. */
  public long ageMillis(long monotonicMillis) {
    return monotonicMillis - sealedMonotonicMillis;
  }

  /** Records the checksum of the open segment up to {@code end}, which is a boundary. */
  public void checkpoint(long end, int crc32c) {
    boundaries.add(end - start());
    content = new Content(end - start(), crc32c, false);
  }

  /** The wall clock gives a segment's age at a start; the monotonic clock continues it. */
  public void seal(LedgerRecord.Sealed record, long wallMillis, long monotonicMillis) {
    long ageMillis = Math.max(0, wallMillis - record.millis());
    seal(record.end(), record.crc32c(), record.millis(), monotonicMillis - ageMillis);
  }

  public void seal(long end, @Nullable Integer checksum, long millis, long monotonicMillis) {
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
  public void markRecreated() {
    recreated = true;
  }

  /**
   * Whether the file was deleted and recreated while it was empty. A writer's handle may then point
   * to the deleted file, so the writer must reopen the file before its first write.
   */
  public boolean isRecreated() {
    return recreated;
  }

  public SegmentInfo info(long written) {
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

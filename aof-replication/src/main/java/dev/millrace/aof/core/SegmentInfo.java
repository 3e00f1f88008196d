package dev.millrace.aof.core;

import dev.millrace.aof.format.SegmentName;
import dev.millrace.backlog.OffsetRange;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a segment's state, for recovery, INFO and the tools.
 *
 * @param name its file
 * @param range the stream bytes it holds
 * @param storedBytes its file size, after any compression
 * @param sealed false for the open segment
 * @param crc32c checksum of the whole file; null while it is open, or if the ledger lost it
 * @param sealedMillis when it was sealed, in wall-clock milliseconds; 0 if unknown
 * @param corrupt true if it failed verification and is never served
 */
public record SegmentInfo(
    SegmentName name,
    OffsetRange range,
    long storedBytes,
    boolean sealed,
    @Nullable Integer crc32c,
    long sealedMillis,
    boolean corrupt) {
  /** Whether the segment is stored compressed, under {@link SegmentName#compressedFileName}. */
  public boolean isCompressed() {
    return storedBytes < range.lengthBytes();
  }
}

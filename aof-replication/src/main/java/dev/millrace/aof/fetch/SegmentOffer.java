package dev.millrace.aof.fetch;

/**
 * A segment that one AOF can pass to another, whose first segment begins at {@code end}. If the two
 * have ended their segments at different offsets, it is only a part of the sender's file.
 *
 * @param storedBytes the length of the file that the receiver gets
 * @param ageMillis how long ago the segment was sealed; 0 if it is still open
 */
public record SegmentOffer(long start, long end, long storedBytes, long ageMillis) {
  public SegmentOffer {
    if (start < 0 || storedBytes <= 0 || storedBytes > end - start || ageMillis < 0) {
      throw new IllegalArgumentException(
          storedBytes + " bytes for the range [" + start + ", " + end + ") are not a segment");
    }
  }

  /** Whether the receiver gets a compressed file. */
  public boolean isCompressed() {
    return storedBytes < end - start;
  }

  /** This offer without what precedes {@code offset}. A part of a segment is never compressed. */
  public SegmentOffer from(long offset) {
    return offset <= start ? this : new SegmentOffer(offset, end, end - offset, ageMillis);
  }
}

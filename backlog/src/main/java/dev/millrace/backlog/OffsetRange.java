package dev.millrace.backlog;

/**
 * A range {@code [start, end)} of the replication stream, in bytes since the stream began.
 *
 * <p>Offsets count from 0, so the range {@code [0, n)} holds the first n bytes. The PSYNC command
 * counts from 1 instead: "PSYNC id 1" asks for the stream from offset 0.
 *
 * @param start first offset, inclusive
 * @param end offset just past the last byte
 */
public record OffsetRange(long start, long end) {
  public OffsetRange {
    if (start < 0 || end < start) {
      throw new IllegalArgumentException("not a range: [" + start + ", " + end + ")");
    }
  }

  /** Number of bytes in the range. */
  public long lengthBytes() {
    return end - start;
  }

  /**
   * Whether a reader can start at this offset. The end of the range counts too, because a reader at
   * the end has missed nothing.
   */
  public boolean serves(long offset) {
    return start <= offset && offset <= end;
  }
}

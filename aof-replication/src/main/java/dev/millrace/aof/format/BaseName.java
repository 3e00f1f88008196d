package dev.millrace.aof.format;

import java.util.Optional;

/**
 * The name of a base file, {@code base-<offset>.rdb}: a snapshot of the whole dataset.
 *
 * @param offset replication offset of the snapshot
 */
public record BaseName(long offset) implements Comparable<BaseName> {
  private static final String PREFIX = "base-";
  private static final String SUFFIX = ".rdb";

  public BaseName {
    if (offset < 0) {
      throw new IllegalArgumentException("invalid base offset " + offset);
    }
  }

  /** The file name within the AOF directory. */
  public String fileName() {
    return PREFIX + offset + SUFFIX;
  }

  /** Parses a file name; returns empty if it is not a base name. */
  public static Optional<BaseName> parse(String fileName) {
    int to = fileName.length() - SUFFIX.length();
    if (!fileName.startsWith(PREFIX) || !fileName.endsWith(SUFFIX) || to <= PREFIX.length()) {
      return Optional.empty();
    }
    boolean padded = to - PREFIX.length() > 1 && fileName.charAt(PREFIX.length()) == '0';
    long offset = padded ? -1 : SegmentName.parseOffset(fileName, PREFIX.length(), to);
    return offset < 0 ? Optional.empty() : Optional.of(new BaseName(offset));
  }

  @Override
  public int compareTo(BaseName other) {
    return Long.compare(offset, other.offset);
  }

  @Override
  public String toString() {
    return fileName();
  }
}

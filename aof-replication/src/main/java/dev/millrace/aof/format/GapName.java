package dev.millrace.aof.format;

import java.util.Optional;

/**
 * The name of the empty file that marks a gap in the AOF. A replica that has loaded its master's
 * base first has yet to fetch the stream from this offset up to its next segment. Without the
 * marker, the files before a gap count as leftovers.
 */
public record GapName(long startOffset) {
  private static final String PREFIX = "gap-";

  public static Optional<GapName> parse(String fileName) {
    long offset =
        fileName.startsWith(PREFIX)
            ? SegmentName.parseOffset(fileName, PREFIX.length(), fileName.length())
            : -1;
    return Optional.of(new GapName(offset))
        .filter(gap -> offset >= 0 && gap.fileName().equals(fileName));
  }

  public String fileName() {
    return PREFIX + startOffset;
  }
}

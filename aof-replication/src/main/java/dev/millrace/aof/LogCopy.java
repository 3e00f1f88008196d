package dev.millrace.aof;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A log as it was at an offset, in a directory of its own: a base from before it, the segments from
 * there on, and the last of them only so far. The log itself is only read, and a server may write
 * to it meanwhile.
 *
 * <p>The copy has no ledger, so whoever starts from it goes on under a replication ID of its own
 * (L5).
 */
public final class LogCopy {
  private LogCopy() {}

  /** Has a file that is not changed any more appear in the copy, too. */
  @FunctionalInterface
  public interface WholeFiles {
    /** Does so, by its name in both directories. */
    void take(String name) throws IOException;
  }

  /**
   * Makes the copy.
   *
   * @param copy an empty directory
   * @return where it ends: with the last whole unit before {@code offset}
   * @throws IOException also when the log does not reach back so far, or not so far ahead
   */
  public static long make(
      LogOptions options,
      SegmentStore log,
      SegmentStore copy,
      StreamScanner scanner,
      long offset,
      WholeFiles files)
      throws IOException {
    LogFiles held = LogFiles.list(log);
    List<SegmentName> segments = segmentsUpTo(log, held, offset);
    BaseName base = new BaseName(segments.getFirst().startOffset());
    Manifest manifest = Manifest.EMPTY;
    if (held.bases().contains(base)) {
      files.take(base.fileName());
      manifest = manifest.withBase(base);
    }
    SegmentName last = segments.getLast();
    for (SegmentName segment : segments) {
      manifest = manifest.plus(segment);
      if (!segment.equals(last)) {
        files.take(segment.fileName());
      }
    }
    long end = LogTruncation.wholeCommandsEnd(log, last, scanner, offset);
    try (SegmentFile source = log.openToRead(last.fileName());
        SegmentFile part = copy.create(last.fileName())) {
      source.copy(0, end - last.startOffset(), part);
    }
    manifest.write(copy, options.name());
    return end;
  }

  /** From the last one that begins with a known dataset, to the one in which the offset is. */
  private static List<SegmentName> segmentsUpTo(SegmentStore log, LogFiles held, long offset)
      throws IOException {
    List<SegmentName> segments = new ArrayList<>();
    for (SegmentName name : held.segments().reversed()) {
      if (name.startOffset() > offset) {
        continue;
      }
      long end = name.startOffset() + sizeOf(log, name);
      if (segments.isEmpty() && end < offset) {
        throw new IOException("the AOF ends at offset " + end + ", before " + offset);
      }
      if (!segments.isEmpty() && end != segments.getFirst().startOffset()) {
        throw new IOException("the AOF has a gap starting at offset " + end);
      }
      segments.addFirst(name);
      long start = name.startOffset();
      if (start == 0 || held.bases().contains(new BaseName(start))) {
        return segments;
      }
    }
    String first =
        held.bases().isEmpty() ? "it has no base" : "its oldest base is " + held.bases().getFirst();
    throw new IOException("the AOF has no base at or before offset " + offset + ": " + first);
  }

  private static long sizeOf(SegmentStore log, SegmentName name) throws IOException {
    try (SegmentFile file = log.openToRead(name.fileName())) {
      return file.size();
    }
  }
}

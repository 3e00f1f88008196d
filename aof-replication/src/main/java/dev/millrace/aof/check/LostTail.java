package dev.millrace.aof.check;

import dev.millrace.aof.directory.LogFiles;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.StreamScanner;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The segments that the disk has lost at the end of the AOF, even though they were fsynced. Gaps in
 * the middle of the AOF are not included. Both lists are sorted by offset.
 *
 * @param missing the segments that are in the manifest but have no file
 * @param empty the segments whose files have no data. They count as lost only if the segment before
 *     them is incomplete
 * @param from the offset of the base, or 0
 */
public record LostTail(List<SegmentName> missing, List<SegmentName> empty, long from) {
  public static LostTail of(
      SegmentStore store, LogFiles files, @Nullable Manifest listed, @Nullable BaseName base)
      throws IOException {
    long from = base == null ? 0 : base.offset();
    List<SegmentName> present =
        new ArrayList<>(files.segments().stream().filter(n -> n.startOffset() >= from).toList());
    List<SegmentName> empty = new ArrayList<>();
    while (present.size() > 1
        && isBlank(store, present.getLast())
        && !reaches(store, present.get(present.size() - 2), present.getLast())) {
      empty.addFirst(present.removeLast());
    }
    List<SegmentName> missing = new ArrayList<>();
    if (listed != null && !(present.isEmpty() && base == null)) {
      long last = present.isEmpty() ? from - 1 : present.getLast().startOffset();
      for (Manifest.Entry entry : listed.segments()) {
        SegmentName name = entry.segment();
        if (name.startOffset() > last && !empty.contains(name)) {
          missing.add(name);
        }
      }
    }
    return new LostTail(missing, empty, from);
  }

  @Override
  public String toString() {
    return missing.isEmpty()
        ? empty + " are empty, and the data before them ends in an incomplete command"
        : missing + " are missing" + (empty.isEmpty() ? "" : ", " + empty + " are empty");
  }

  public boolean isNone() {
    return missing.isEmpty() && empty.isEmpty();
  }

  /** The lost segment with the lowest offset. */
  public SegmentName first() {
    SegmentName first = missing.isEmpty() ? empty.getFirst() : missing.getFirst();
    return !empty.isEmpty() && empty.getFirst().compareTo(first) < 0 ? empty.getFirst() : first;
  }

  /** Where the last whole command before the lost segments ends. */
  public long keptEnd(SegmentStore store, StreamScanner scanner) throws IOException {
    long lostFrom = first().startOffset();
    List<SegmentName> before =
        LogFiles.list(store).segments().stream().filter(n -> n.startOffset() < lostFrom).toList();
    // A gap may precede the base.
    return before.isEmpty() || lostFrom == from
        ? lostFrom
        : LogTruncation.wholeCommandsEnd(store, before.getLast(), scanner, lostFrom);
  }

  /** Returns the manifest without the lost segments. */
  public @Nullable Manifest without(@Nullable Manifest listed) {
    if (listed == null) {
      return null;
    }
    List<Manifest.Entry> kept =
        listed.segments().stream()
            .filter(e -> !missing.contains(e.segment()) && !empty.contains(e.segment()))
            .toList();
    return listed.withSegments(kept);
  }

  /**
   * Returns the content's length without trailing zeros. Such zeros are treated as bytes that never
   * reached the disk.
   */
  static long lengthWithoutZeroTail(MemorySegment content) {
    long end = content.byteSize();
    while (end > 0 && content.get(ValueLayout.JAVA_BYTE, end - 1) == 0) {
      end--;
    }
    return end;
  }

  private static boolean isBlank(SegmentStore store, SegmentName name) throws IOException {
    try (SegmentFile file = store.openToRead(name.fileName());
        Arena arena = Arena.ofShared()) {
      return file.size() == 0 || lengthWithoutZeroTail(file.map(arena, file.size())) == 0;
    }
  }

  /**
   * Whether a segment is complete: it extends to the next segment's start, and its last byte is the
   * newline that ends a command.
   */
  private static boolean reaches(SegmentStore store, SegmentName name, SegmentName next)
      throws IOException {
    try (SegmentFile file = store.openToRead(name.fileName());
        Arena arena = Arena.ofShared()) {
      long size = file.size();
      return name.startOffset() + size == next.startOffset()
          && (size == 0
              || file.map(arena, size).get(ValueLayout.JAVA_BYTE, size - 1) == (byte) '\n');
    }
  }
}

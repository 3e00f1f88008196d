package dev.millrace.aof.integrity;

import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.ShellWord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tracks suspect commands: commands that were loaded at startup although a power cut may have
 * corrupted them ({@code TailCheck.doubtful}). Recovery writes their offsets to a marker file,
 * {@code doubt-<first offset>}, one per line.
 *
 * <p>The file stays until a truncation removes the commands, a full sync replaces the AOF, or the
 * operator deletes the file. The file also stays after a new base snapshot, because the snapshot
 * holds the same suspect values.
 *
 * <p>Stateless; any thread that may do I/O.
 */
public final class SuspectCommands {
  private static final String PREFIX = "doubt-";

  private SuspectCommands() {}

  public static String fileName(long firstOffset) {
    return PREFIX + firstOffset;
  }

  /** Returns the sorted offsets of all possibly corrupt commands. */
  public static List<Long> in(SegmentStore store) throws IOException {
    return byFirstOffset(store).values().stream()
        .flatMap(List::stream)
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * Returns the offsets of the possibly corrupt commands, as one list per marker file. The key of
   * each list is its first offset.
   */
  public static SortedMap<Long, List<Long>> byFirstOffset(SegmentStore store) throws IOException {
    SortedMap<Long, List<Long>> files = new TreeMap<>();
    for (String name : store.list()) {
      long first =
          name.startsWith(PREFIX)
              ? SegmentName.parseOffset(name, PREFIX.length(), name.length())
              : -1;
      if (first >= 0) {
        files.put(first, read(store, name, first));
      }
    }
    return files;
  }

  private static List<Long> read(SegmentStore store, String name, long first) throws IOException {
    try (SegmentFile file = store.openToRead(name)) {
      ByteBuffer text = ByteBuffer.allocate(Math.toIntExact(file.size()));
      boolean _ = file.readFully(text, 0);
      Stream<Long> others =
          new String(text.array(), StandardCharsets.US_ASCII)
              .lines()
              .map(line -> SegmentName.parseOffset(line, 0, line.length()))
              .filter(offset -> offset > first);
      return Stream.concat(Stream.of(first), others).toList();
    }
  }

  /** Writes a marker file with the given sorted offsets. Does nothing if the list is empty. */
  public static void mark(SegmentStore store, List<Long> offsets) throws IOException {
    if (offsets.isEmpty()) {
      return;
    }
    String name = fileName(offsets.getFirst());
    String text = offsets.stream().map(offset -> offset + "\n").collect(Collectors.joining());
    try (SegmentFile file = store.exists(name) ? store.open(name) : store.create(name)) {
      file.write(ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII)), 0);
      file.truncate(text.length());
      file.sync();
    }
    store.syncDirectory();
  }

  /**
   * Removes the offsets at or after {@code end} from the marker files. Call when the AOF is
   * truncated or replaced.
   */
  public static void removeFrom(SegmentStore store, long end) throws IOException {
    for (List<Long> offsets : byFirstOffset(store).values()) {
      if (offsets.getFirst() >= end) {
        store.delete(fileName(offsets.getFirst()));
      } else if (offsets.getLast() >= end) {
        mark(store, offsets.stream().filter(offset -> offset < end).toList());
      }
    }
  }

  /**
   * Returns a message that warns the operator about the possibly corrupt commands of one marker
   * file.
   */
  public static String describe(SegmentStore store, List<Long> offsets) {
    long first = offsets.getFirst();
    String which =
        offsets.size() == 1
            ? "the command at offset " + first
            : "each of " + offsets.size() + " commands from offset " + first + " on";
    return ("%s has a run of zero bytes and no checksum, so a power cut may"
            + " have corrupted it. %s lists the offsets, and `millrace aof dump` prints the commands."
            + " A replica takes a full sync by itself. On a master, delete that file if those values"
            + " should contain such runs. Otherwise get the dataset from another"
            + " server, or stop the server and run `millrace aof truncate %s %d`")
        .formatted(
            which,
            store.directory().resolve(fileName(first)),
            ShellWord.of(store.directory()),
            first);
  }
}

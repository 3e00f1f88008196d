package dev.millrace.aof;

import dev.millrace.aof.files.SegmentStore;
import java.io.IOException;
import java.util.List;

/**
 * The commands that a start has loaded although a power cut may have corrupted them ({@link
 * TailCheck#doubtful}). Each has an empty file {@code doubt-<offset>}, which stays until the AOF is
 * truncated before the command or replaced, or until the operator deletes it. A new base resolves
 * nothing, because it holds the same value.
 *
 * <p>Stateless; any thread that may do I/O.
 */
final class Doubts {

  private static final String PREFIX = "doubt-";

  private Doubts() {}

  static String fileName(long offset) {
    return PREFIX + offset;
  }

  /** Their offsets, in order. */
  static List<Long> in(SegmentStore store) throws IOException {
    return store.list().stream()
        .filter(name -> name.startsWith(PREFIX))
        .map(name -> SegmentName.parseOffset(name, PREFIX.length(), name.length()))
        .filter(offset -> offset >= 0)
        .sorted()
        .toList();
  }

  static void mark(SegmentStore store, long offset) throws IOException {
    if (!store.exists(fileName(offset))) {
      store.create(fileName(offset)).close();
    }
    store.syncDirectory();
  }

  /** The AOF no longer has the commands from {@code end} on. */
  static void forgetFrom(SegmentStore store, long end) throws IOException {
    for (long offset : in(store)) {
      if (offset >= end) {
        store.delete(fileName(offset));
      }
    }
  }

  /** What the operator needs to know of one. */
  static String describe(SegmentStore store, long offset) {
    return ("the command at offset %d has a run of zero bytes and no checksum, so a power cut may"
            + " have corrupted it. If your values contain such runs, delete %s. Otherwise fail over"
            + " to a replica, or stop the server and run `millrace aof truncate %s %d`")
        .formatted(offset, store.directory().resolve(fileName(offset)), store.directory(), offset);
  }
}

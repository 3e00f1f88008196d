package dev.millrace.tools.aof;

import dev.millrace.aof.directory.BackupIndex;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.format.SegmentName;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Files that a tool holds open, because a running server or backup may delete them at any time.
 * They keep their disk space meanwhile, so a report holds one segment at a time.
 *
 * <p>Owned by: one thread.
 */
public final class LiveFiles implements Closeable {
  private static final int ATTEMPTS_MAX = 5;

  private final List<Closeable> held = new ArrayList<>();

  /** Lists a directory, and reads some of its files. */
  public interface Reading<T> {
    T run() throws IOException;
  }

  /** Repeats a reading if one of the files that it has listed is gone. */
  public static <T> T retrying(Reading<T> reading) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        return reading.run();
      } catch (IOException e) {
        if (attempt == ATTEMPTS_MAX || !isDeletion(e)) {
          throw e;
        }
      }
    }
  }

  public static boolean isDeletion(@Nullable Throwable failure) {
    return failure != null
        && (failure instanceof NoSuchFileException || isDeletion(failure.getCause()));
  }

  /** The note of a report that had to skip a part of the stream. */
  public static String skipped(long from, long to) {
    return "offsets %d to %d are not included: retention deleted them meanwhile"
        .formatted(from, to);
  }

  /**
   * Holds these files of a branch. The objects of a bucket cannot be held.
   *
   * @throws NoSuchFileException if one is gone already
   */
  public void hold(Branch branch, List<Branch.Base> bases, List<Branch.Segment> segments)
      throws IOException {
    if (branch instanceof DirectoryBranch directory) {
      FileSegmentStore store = directory.log().store();
      for (Branch.Base base : bases) {
        hold(store, base.fileName());
      }
      for (Branch.Segment segment : segments) {
        if (segment.start() < segment.end()) {
          hold(store, new SegmentName(segment.start()));
        }
      }
    }
  }

  private void hold(FileSegmentStore store, SegmentName name) throws IOException {
    try {
      hold(store, name.fileName());
    } catch (NoSuchFileException notPlain) {
      hold(store, name.compressedFileName());
    }
  }

  private void hold(FileSegmentStore store, String name) throws IOException {
    held.add(store.hold(name));
    if (store.exists(name + BackupIndex.SUFFIX)) {
      held.add(store.hold(name + BackupIndex.SUFFIX));
    }
  }

  /** Holds a segment, or returns false if it is gone. */
  public boolean tryHold(Branch branch, Branch.Segment segment) throws IOException {
    try {
      hold(branch, List.of(), List.of(segment));
      return true;
    } catch (NoSuchFileException deleted) {
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    while (!held.isEmpty()) {
      held.removeLast().close();
    }
  }
}

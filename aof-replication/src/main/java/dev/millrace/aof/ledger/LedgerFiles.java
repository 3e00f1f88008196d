package dev.millrace.aof.ledger;

import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.files.WholeFile;
import dev.millrace.aof.format.SegmentName;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * The files of a ledger, under {@code ledger/} beside the segments:
 *
 * <pre>
 *   ledger/g-0000000007/   a generation: one queue, written by one run of the server
 *   ledger/g-0000000008/   the next one begins with all that still matters of those before it
 * </pre>
 *
 * <p>Generations are read in order, and an older one goes only after the next has been forced; a
 * crash in between leaves records twice, which changes nothing. A generation whose copy a crash has
 * cut short is skipped.
 *
 * <p>Owned by: ledger thread, but for {@link #read}, which is for any.
 */
public final class LedgerFiles {
  public static final String DIRECTORY = "ledger";
  private static final String OLD_DIRECTORY = "ledger.old";
  private static final String PREFIX = "g-";
  private static final String DELETED_PREFIX = "deleted-";
  private static final int DIGITS = 10;
  private static final int READ_ATTEMPTS = 8;
  private static final long READ_AGAIN_NANOS = 25_000_000;

  private final Path directory;

  /** The ledger of the log in this directory. */
  LedgerFiles(Path logDirectory) {
    directory = logDirectory.resolve(DIRECTORY);
  }

  Path directory() {
    return directory;
  }

  /** Has whoever looks for a ledger find none. */
  void putAside() throws IOException {
    if (Files.exists(directory)) {
      Path old = directory.resolveSibling(OLD_DIRECTORY);
      deleteTree(old);
      Files.move(directory, old);
      syncParent();
    }
  }

  /** The generations, oldest first. */
  List<Path> generations() throws IOException {
    List<Path> all = new ArrayList<>();
    if (Files.isDirectory(directory)) {
      try (DirectoryStream<Path> paths = Files.newDirectoryStream(directory, PREFIX + "*")) {
        paths.forEach(all::add);
      }
    }
    all.removeIf(p -> number(p) < 0);
    all.sort(null);
    return all;
  }

  private static long number(Path generation) {
    String name = String.valueOf(generation.getFileName());
    return SegmentName.parseOffset(name, PREFIX.length(), name.length());
  }

  /** Where the generation after these is to be. */
  Path next(List<Path> generations) throws IOException {
    if (!Files.isDirectory(directory)) {
      Files.createDirectory(directory);
    }
    if (generations.isEmpty()) {
      syncParent();
    }
    deleteLeftovers();
    long number = generations.isEmpty() ? 1 : number(generations.getLast()) + 1;
    return directory.resolve(PREFIX + SegmentName.paddedOffset(number, DIGITS));
  }

  private void syncParent() throws IOException {
    FileSegmentStore.syncDirectory(WholeFile.directoryOf(directory));
  }

  /** Forces what was created, renamed and deleted. */
  void sync() throws IOException {
    FileSegmentStore.syncDirectory(directory);
  }

  /** Takes a generation away: at once from a reader's sight, then from the disk. */
  static void delete(Path generation) throws IOException {
    Path gone = generation.resolveSibling(DELETED_PREFIX + generation.getFileName());
    deleteTree(gone);
    Files.move(generation, gone, StandardCopyOption.ATOMIC_MOVE);
    deleteTree(gone);
  }

  /** Finishes what a crash cut short in {@link #delete}. */
  private void deleteLeftovers() throws IOException {
    try (DirectoryStream<Path> gone = Files.newDirectoryStream(directory, DELETED_PREFIX + "*")) {
      for (Path path : gone) {
        deleteTree(path);
      }
    }
  }

  private static void deleteTree(Path root) throws IOException {
    if (!Files.exists(root)) {
      return;
    }
    List<Path> all;
    try (Stream<Path> walk = Files.walk(root)) {
      all = walk.toList();
    }
    for (Path path : all.reversed()) {
      Files.deleteIfExists(path);
    }
  }

  /**
   * Reads a ledger that another process may be writing; changes nothing.
   *
   * <p>The writer may begin its next generation and put the one being read out of the way: then the
   * reading starts over.
   */
  public static List<LedgerRecord> read(Path logDirectory) throws IOException {
    LedgerFiles files = new LedgerFiles(logDirectory);
    for (int attempt = 1; ; attempt++) {
      List<Path> generations = files.generations();
      LedgerDigest digest = new LedgerDigest();
      IOException failure = null;
      try {
        for (Path generation : generations) {
          LedgerGeneration.read(generation, digest::add);
        }
      } catch (IOException e) {
        failure = e;
      }
      boolean undisturbed = files.generations().equals(generations);
      if (undisturbed && failure == null) {
        return digest.records();
      }
      if (attempt == READ_ATTEMPTS) {
        throw failure != null
            ? failure
            : new IOException(
                "the ledger in " + files.directory + " changes faster than it can be read");
      }
      LockSupport.parkNanos(attempt * READ_AGAIN_NANOS);
    }
  }
}

package dev.millrace.tools.bucket;

import dev.millrace.aof.files.PrivateFiles;
import dev.millrace.aof.zstd.ByteSource;
import dev.millrace.tools.store.LocalFiles;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decompressed, verified local copies of the snapshots and segments in a bucket. Each object is
 * downloaded once, and only if it is needed.
 *
 * <p>Owned by: one thread.
 */
public final class Downloads implements Closeable {
  /** How long downloaded files are kept. */
  public enum Mode {
    /**
     * Keeps a file only until the next file is fetched. Suits a single pass over a backup of any
     * size.
     */
    LATEST,

    /**
     * Keeps all files until {@link Downloads#close}. Suits a restore, which reads its files several
     * times.
     */
    ALL,

    /** Keeps all files until {@link #clear}, so that a later run can resume the download. */
    RESUMABLE
  }

  private final Mode mode;
  private final Path root;
  private final Progress progress;
  private final Thread atExit = Thread.ofPlatform().unstarted(this::clearAtExit);

  /** The names of the verified parts in each local file. */
  private final Map<Path, Set<String>> fetched = new HashMap<>();

  /** The files that a later download does not replace; null for all. */
  private @Nullable Set<Path> kept;

  private volatile @Nullable Path directory;

  /**
   * Creates the download cache, without touching the disk yet.
   *
   * @param root where the files go. RESUMABLE mode uses this directory itself, and the other modes
   *     create a temporary directory inside it
   */
  public Downloads(Mode mode, Path root, Consumer<String> report) {
    this.mode = mode;
    this.kept = mode == Mode.LATEST ? Set.of() : null;
    this.root = root;
    this.progress = new Progress(report);
  }

  /** Downloads and verifies a base snapshot. Keeps a local copy unless the mode is LATEST. */
  public void verify(Contents contents, String name, StoredFile base) throws IOException {
    if (mode != Mode.LATEST) {
      fetchBase(contents, name, base, base.bytes());
      return;
    }
    Bucket bucket = contents.bucket();
    bucket
        .transfers()
        .runAll(
            base.parts().stream()
                .<Transfers.Task>map(part -> () -> download(bucket, part, (_, _) -> {}))
                .toList());
  }

  /**
   * Returns a local copy of at least the first {@code bytes} of a base snapshot. {@code name} is
   * the local file name, which must be unique within the process.
   */
  public Path fetchBase(Contents contents, String name, StoredFile base, long bytes)
      throws IOException {
    StoredFile whole = StoredFile.stream(base.stem(), 0, base.bytes(), null);
    return fetch(contents, name, List.of(whole), 0, bytes);
  }

  /**
   * Downloads consecutive stored files into one local file, and returns its path. Only the parts
   * that overlap the offsets {@code [from, to)} are fetched, so the local file may have holes.
   */
  public Path fetch(Contents contents, String name, List<StoredFile> files, long from, long to)
      throws IOException {
    Path path = pathOf(name);
    Set<String> done = fetched.computeIfAbsent(path, _ -> ConcurrentHashMap.newKeySet());
    long start = files.getFirst().start();
    boolean isResumed = done.isEmpty() && Files.exists(path);
    try (FileChannel copy =
        FileChannel.open(
            path, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      copy.truncate(files.getLast().end() - start);
      List<Transfers.Task> tasks = new ArrayList<>();
      for (StoredFile file : files) {
        Range range = new Range(copy, file.start() - start, file.end() - file.start());
        for (Part part : file.parts()) {
          long first = file.start() + part.position();
          if (Math.max(from, first) < Math.min(Math.min(to, file.end()), first + part.length())
              && !done.contains(part.name())) {
            tasks.add(() -> {
              if (!isResumed || !range.holds(contents, part)) {
                download(contents.bucket(), part, range);
              }
              if (mode == Mode.RESUMABLE) {
                // The restore must fsync the downloaded snapshot anyway. Doing it after each part
                // saves time, because the fsync overlaps with the other downloads.
                copy.force(false);
              }
              done.add(part.name());
            });
          }
        }
      }
      contents.bucket().transfers().runAll(tasks);
    } catch (IOException e) {
      throw LocalFiles.withPath(root, e);
    }
    return path;
  }

  private void download(Bucket bucket, Part part, Part.Sink sink) throws IOException {
    part.download(bucket, sink);
    progress.add(
        part.length(),
        megabytes -> "downloaded " + megabytes + " MB, up to " + bucket.addressOf(part.name()));
  }

  /**
   * Writes a download into a region of a local file. Bytes that do not fit in the region are
   * dropped, because a backup may use only the beginning of a stored file.
   */
  private record Range(FileChannel copy, long position, long length) implements Part.Sink {
    @Override
    public void write(ByteBuffer bytes, long filePosition) throws IOException {
      ByteBuffer used = bytes.slice(0, Math.clamp(length - filePosition, 0, bytes.remaining()));
      while (used.hasRemaining()) {
        copy.write(used, position + filePosition + used.position());
      }
    }

    /**
     * Whether an earlier run has already downloaded this part. Verifies the local bytes against the
     * part's checksum.
     */
    boolean holds(Contents contents, Part part) throws IOException {
      return part.position() + part.length() <= Math.min(length, copy.size() - position)
          && part.index(contents.bucket(), contents.sizeOf(part))
              .checksums()
              .contains(part.copy(ByteSource.of(copy, position), (_, _) -> {}));
    }
  }

  private Path pathOf(String name) throws IOException {
    Path parent = directory;
    if (parent == null) {
      parent =
          mode == Mode.RESUMABLE
              ? PrivateFiles.createDirectory(root)
              : Files.createTempDirectory(Files.createDirectories(root), "millrace-download-");
      directory = parent;
      if (mode == Mode.ALL) {
        Runtime.getRuntime().addShutdownHook(atExit);
      }
    }
    Path path = parent.resolve(name);
    if (kept != null && !fetched.containsKey(path)) {
      for (Path earlier : fetched.keySet()) {
        if (!kept.contains(earlier)) {
          Files.deleteIfExists(earlier);
        }
      }
      fetched.keySet().retainAll(kept);
    }
    return path;
  }

  /** Keeps the files so far, but each further one only until the next is fetched. */
  public void keepOnlyLatest() {
    kept = Set.copyOf(fetched.keySet());
  }

  /** Deletes the downloaded files. */
  public void clear() throws IOException {
    Path parent = mode == Mode.RESUMABLE ? root : directory;
    if (parent != null && Files.exists(parent)) {
      LocalFiles.delete(parent);
    }
    if (mode == Mode.ALL) {
      Runtime.getRuntime().removeShutdownHook(atExit);
    }
    directory = null;
    fetched.clear();
  }

  /**
   * The shutdown hook: deletes the downloads, so that an interrupted restore leaves no dataset in
   * the temporary directory.
   */
  private void clearAtExit() {
    Path parent = directory;
    if (parent != null) {
      try {
        LocalFiles.delete(parent);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  @Override
  public void close() throws IOException {
    if (mode != Mode.RESUMABLE) {
      clear();
    }
  }
}

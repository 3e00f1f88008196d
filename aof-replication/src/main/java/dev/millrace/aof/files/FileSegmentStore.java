package dev.millrace.aof.files;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** A segment store backed by a real directory. Owned by: no thread; thread-safe. */
public final class FileSegmentStore implements SegmentStore {
  private record Version(FileTime modified, @Nullable Object inode) {}

  private final Path directory;
  private final boolean mayCreate;
  private final FileAttribute<?>[] ofNewFiles;
  private final Map<String, Path> held = new ConcurrentHashMap<>();

  /** True until the directory's parent has been fsynced. Guarded by this. */
  private boolean parentNeedsFsync;

  /**
   * Opens the directory, creating it if necessary. Its parent must exist. If the directory is
   * deleted later, the store creates it again. A running server can thus write a new AOF even after
   * its whole data directory ({@code dir}) was removed.
   */
  public FileSegmentStore(Path directory) throws IOException {
    this(directory, true);
  }

  private FileSegmentStore(Path directory, boolean mayCreate, FileAttribute<?>... ofNewFiles)
      throws IOException {
    this.directory = directory;
    this.mayCreate = mayCreate;
    this.ofNewFiles = ofNewFiles;
    Path parent = directory.toAbsolutePath().getParent();
    if (parent != null && !Files.isDirectory(parent)) {
      throw new NoSuchFileException(directory.toString());
    }
    // An earlier process may have created the directory, and crashed before making it durable.
    parentNeedsFsync = mayCreate;
    requireDirectory();
  }

  private synchronized void requireDirectory() throws IOException {
    if (!Files.isDirectory(directory)) {
      createDirectory();
    }
    Path parent = directory.toAbsolutePath().getParent();
    if (parentNeedsFsync && parent != null) {
      syncDirectory(parent);
      parentNeedsFsync = false;
    }
  }

  private synchronized void createDirectory() throws IOException {
    if (!mayCreate) {
      throw new NoSuchFileException(directory.toString());
    }
    parentNeedsFsync = true;
    try {
      PrivateFiles.createDirectory(directory);
    } catch (IOException e) {
      throw FileSegmentFile.translate(e, directory);
    }
  }

  /** Opens an existing directory and never creates it. For the command-line tools. */
  public static FileSegmentStore existing(Path directory) throws IOException {
    return new FileSegmentStore(directory, false);
  }

  /** Like {@link #existing}, for a directory that others may read. They cannot read new files. */
  public static FileSegmentStore withPrivateFiles(Path directory) throws IOException {
    return new FileSegmentStore(directory, false, PrivateFiles.FILE_MODE);
  }

  @Override
  public List<String> list() throws IOException {
    List<String> names = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        if (Files.isRegularFile(file)) {
          names.add(String.valueOf(file.getFileName()));
        }
      }
    }
    return names;
  }

  @Override
  public boolean exists(String name) {
    return Files.exists(path(name));
  }

  @Override
  public @Nullable FileStamp stamp(String name) throws IOException {
    try {
      BasicFileAttributes file =
          Files.readAttributes(directory.resolve(name), BasicFileAttributes.class);
      return new FileStamp(file.size(), new Version(file.lastModifiedTime(), file.fileKey()));
    } catch (NoSuchFileException e) {
      return null;
    }
  }

  @Override
  public SegmentFile create(String name) throws IOException {
    requireDirectory();
    Path path = directory.resolve(name);
    Set<OpenOption> options =
        Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE);
    try {
      FileChannel.open(path, options, ofNewFiles).close();
    } catch (IOException e) {
      throw FileSegmentFile.translate(e, path);
    }
    return open(name);
  }

  @Override
  public SegmentFile open(String name) throws IOException {
    return open(name, StandardOpenOption.READ, StandardOpenOption.WRITE);
  }

  @Override
  public SegmentFile openToRead(String name) throws IOException {
    return open(name, StandardOpenOption.READ);
  }

  private SegmentFile open(String name, OpenOption... options) throws IOException {
    return new FileSegmentFile(name, path(name), options);
  }

  @Override
  public Path path(String name) {
    return held.getOrDefault(name, directory.resolve(name));
  }

  /**
   * Keeps a file readable through this store until the result is closed, even if another process
   * deletes it. For the command-line tools.
   */
  public Closeable hold(String name) throws IOException {
    if (held.containsKey(name)) {
      return () -> {};
    }
    try {
      int descriptor = Descriptors.openToRead(path(name));
      held.put(name, Descriptors.path(descriptor));
      return () -> {
        held.remove(name);
        Descriptors.close(descriptor);
      };
    } catch (IOException e) {
      throw exists(name) ? e : new NoSuchFileException(path(name).toString());
    }
  }

  @Override
  public void rename(String from, String to) throws IOException {
    Files.move(
        directory.resolve(from),
        directory.resolve(to),
        StandardCopyOption.ATOMIC_MOVE,
        StandardCopyOption.REPLACE_EXISTING);
  }

  @Override
  public void delete(String name) throws IOException {
    Files.deleteIfExists(directory.resolve(name));
  }

  @Override
  public void sync(String name) throws IOException {
    try (SegmentFile file = open(name)) {
      file.sync();
    }
  }

  @Override
  public void syncDirectory() throws IOException {
    requireDirectory();
    syncDirectory(directory);
  }

  /** Fsyncs the given directory. */
  public static void syncDirectory(Path path) throws IOException {
    Volume.of(path).syncDirectory(path);
  }

  @Override
  public long usableBytes() throws IOException {
    try {
      requireDirectory();
    } catch (DiskFullException e) {
      return 0;
    }
    return usableBytes(directory);
  }

  @Override
  public long freeInodes() {
    return Volume.of(directory).freeInodes(directory);
  }

  static long usableBytes(Path path) {
    return Volume.of(path).usableBytes(path);
  }

  @Override
  public String pageCacheId() {
    return Volume.of(directory).pageCacheId(directory);
  }

  @Override
  public Path directory() {
    return directory;
  }
}

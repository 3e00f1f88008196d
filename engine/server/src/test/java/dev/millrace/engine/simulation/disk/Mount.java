package dev.millrace.engine.simulation.disk;

import dev.millrace.aof.files.LockFile;
import dev.millrace.aof.files.Volume;
import dev.millrace.aof.ledger.RecordQueue;
import dev.millrace.engine.simulation.disk.Device.Operation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.StandardOpenOption;
import java.nio.file.WatchService;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** The {@link FileSystem} through which one process accesses a {@link SimulatedDisk}. */
final class Mount extends FileSystem implements Volume, RecordQueue.Format {
  private final SimulatedDisk disk;
  private final MountProvider provider = new MountProvider(this);
  private final Set<RegularFile> locked = new HashSet<>();

  Mount(SimulatedDisk disk) {
    this.disk = disk;
  }

  SimulatedDisk disk() {
    return disk;
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    disk.device().open(directory);
    Directory found = provider.directory(directory);
    disk.device().perform(Operation.FSYNC);
    found.sync();
  }

  @Override
  public long usableBytes(Path path) {
    return disk.freeBytes();
  }

  @Override
  public LockFile createLockFile(Path path) throws IOException {
    return new Lock(provider.newFileChannel(path, Set.of(StandardOpenOption.CREATE)));
  }

  @Override
  public LockFile openLockFile(Path path) throws IOException {
    return new Lock(provider.newFileChannel(path, Set.of()));
  }

  /**
   * A simulated file lock. Locks are tracked per mount, which suffices because only one process
   * uses a disk at a time.
   */
  private final class Lock implements LockFile {
    private final DiskChannel channel;
    private boolean isHeld;

    Lock(DiskChannel channel) {
      this.channel = channel;
    }

    @Override
    public boolean lock() {
      isHeld |= locked.add(channel.file());
      return isHeld;
    }

    @Override
    public void write(String text) throws IOException {
      channel.truncate(channel.write(StandardCharsets.UTF_8.encode(text), 0));
    }

    @Override
    public void close() throws IOException {
      if (isHeld) {
        locked.remove(channel.file());
      }
      channel.close();
    }
  }

  @Override
  public RecordQueue createQueue(Path directory) throws IOException {
    return new FramedQueue(directory);
  }

  @Override
  public void readQueue(Path directory, Consumer<ByteBuffer> into) throws IOException {
    FramedQueue.read(directory, into);
  }

  @Override
  public void close() throws IOException {
    for (DiskChannel channel : List.copyOf(disk.openFiles())) {
      if (channel.mount().equals(this)) {
        channel.close();
      }
    }
  }

  @Override
  public FileSystemProvider provider() {
    return provider;
  }

  @Override
  public Path getPath(String first, String... more) {
    return new DiskPath(this, Path.of(first, more));
  }

  @Override
  public PathMatcher getPathMatcher(String pattern) {
    PathMatcher matcher = FileSystems.getDefault().getPathMatcher(pattern);
    return path -> matcher.matches(Path.of(path.toString()));
  }

  @Override
  public boolean isOpen() {
    return true;
  }

  @Override
  public boolean isReadOnly() {
    return false;
  }

  @Override
  public String getSeparator() {
    return "/";
  }

  @Override
  public Iterable<Path> getRootDirectories() {
    return List.of(getPath("/"));
  }

  @Override
  public Set<String> supportedFileAttributeViews() {
    return Set.of("basic");
  }

  @Override
  public Iterable<FileStore> getFileStores() {
    throw new UnsupportedOperationException();
  }

  @Override
  public UserPrincipalLookupService getUserPrincipalLookupService() {
    throw new UnsupportedOperationException();
  }

  @Override
  public WatchService newWatchService() {
    throw new UnsupportedOperationException();
  }
}

package dev.millrace.engine.simulation.disk;

import dev.millrace.aof.files.WholeFile;
import dev.millrace.engine.simulation.disk.Device.Operation;
import java.io.IOException;
import java.net.URI;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemException;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipal;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Implements the path operations of a simulated disk. */
final class MountProvider extends FileSystemProvider {
  private final Mount mount;

  MountProvider(Mount mount) {
    this.mount = mount;
  }

  private SimulatedDisk disk() {
    return mount.disk();
  }

  private @Nullable Inode find(Path path) {
    return disk().find(path.toAbsolutePath().normalize());
  }

  private Inode require(Path path) throws IOException {
    Inode inode = find(path);
    if (inode == null) {
      throw new NoSuchFileException(path.toString());
    }
    return inode;
  }

  Directory directory(Path path) throws IOException {
    if (require(path) instanceof Directory directory) {
      return directory;
    }
    throw new NotDirectoryException(path.toString());
  }

  private Directory parentOf(Path path) throws IOException {
    return directory(WholeFile.directoryOf(path));
  }

  private static String nameOf(Path path) {
    return String.valueOf(path.getFileName());
  }

  private void create(Path path, Inode inode) throws IOException {
    if (find(path) == null) {
      disk().device().perform(Operation.CREATE);
    }
    if (find(path) != null) {
      throw new FileAlreadyExistsException(path.toString());
    }
    Directory parent = parentOf(path);
    disk().requireSpace();
    parent.link(nameOf(path), inode);
  }

  @Override
  public DiskChannel newFileChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    disk().device().open(path);
    if (options.contains(StandardOpenOption.CREATE_NEW)
        || (options.contains(StandardOpenOption.CREATE) && find(path) == null)) {
      create(path, new RegularFile());
    }
    if (!(require(path) instanceof RegularFile file)) {
      throw new FileSystemException(path.toString(), null, "Is a directory");
    }
    if (options.contains(StandardOpenOption.TRUNCATE_EXISTING) && file.size() > 0) {
      file.truncate(0, disk().nowMillis());
      disk().recount();
    }
    DiskChannel channel = new DiskChannel(mount, file, path.toString());
    if (options.contains(StandardOpenOption.DELETE_ON_CLOSE)) {
      delete(path);
    }
    channel.position(options.contains(StandardOpenOption.APPEND) ? file.size() : 0);
    return channel;
  }

  @Override
  public SeekableByteChannel newByteChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    return newFileChannel(path, options);
  }

  @Override
  public void createDirectory(Path path, FileAttribute<?>... attributes) throws IOException {
    create(path, new Directory());
  }

  @Override
  public void delete(Path path) throws IOException {
    require(path);
    disk().device().perform(Operation.DELETE);
    if (require(path) instanceof Directory directory && !directory.entries().isEmpty()) {
      throw new DirectoryNotEmptyException(path.toString());
    }
    disk().deleting(path);
    parentOf(path).unlink(nameOf(path));
    disk().recount();
  }

  @Override
  public void move(Path from, Path to, CopyOption... options) throws IOException {
    disk().device().perform(Operation.RENAME);
    Inode inode = require(from);
    if (options.length == 0 && find(to) != null) {
      throw new FileAlreadyExistsException(to.toString());
    }
    if (inode instanceof RegularFile && find(to) instanceof Directory) {
      throw new FileSystemException(from.toString(), to.toString(), "Is a directory");
    }
    if (parentOf(from).equals(parentOf(to))) {
      parentOf(from).rename(nameOf(from), nameOf(to));
    } else {
      parentOf(to).link(nameOf(to), inode);
      parentOf(from).unlink(nameOf(from));
    }
    disk().renamed(nameOf(to));
  }

  @Override
  public DirectoryStream<Path> newDirectoryStream(
      Path path, DirectoryStream.Filter<? super Path> filter) throws IOException {
    disk().device().open(path);
    List<Path> paths = new ArrayList<>();
    for (String name : directory(path).entries().keySet()) {
      if (filter.accept(path.resolve(name))) {
        paths.add(path.resolve(name));
      }
    }
    return new DirectoryStream<>() {
      @Override
      public Iterator<Path> iterator() {
        return paths.iterator();
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public void checkAccess(Path path, AccessMode... modes) throws IOException {
    require(path);
  }

  @Override
  public <A extends BasicFileAttributes> A readAttributes(
      Path path, Class<A> type, LinkOption... options) throws IOException {
    return type.cast(
        switch (require(path)) {
          case RegularFile file ->
              new Attributes(file, file.size(), FileTime.fromMillis(file.modifiedMillis()));
          case Directory directory -> new Attributes(directory, 0, FileTime.fromMillis(0));
        });
  }

  @Override
  public Map<String, Object> readAttributes(Path path, String names, LinkOption... options) {
    throw new UnsupportedOperationException();
  }

  private record Attributes(Object fileKey, long size, FileTime lastModifiedTime)
      implements PosixFileAttributes {
    @Override
    public UserPrincipal owner() {
      return FixedPermissions.OWNER;
    }

    @Override
    public GroupPrincipal group() {
      return FixedPermissions.OWNER;
    }

    @Override
    public Set<PosixFilePermission> permissions() {
      return EnumSet.of(PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE);
    }

    @Override
    public FileTime lastAccessTime() {
      return lastModifiedTime;
    }

    @Override
    public FileTime creationTime() {
      return lastModifiedTime;
    }

    @Override
    public boolean isRegularFile() {
      return fileKey instanceof RegularFile;
    }

    @Override
    public boolean isDirectory() {
      return fileKey instanceof Directory;
    }

    @Override
    public boolean isSymbolicLink() {
      return false;
    }

    @Override
    public boolean isOther() {
      return false;
    }
  }

  @Override
  public String getScheme() {
    return "simulated";
  }

  @Override
  public boolean isSameFile(Path one, Path other) throws IOException {
    return require(one).equals(require(other));
  }

  @Override
  public boolean isHidden(Path path) {
    return false;
  }

  @Override
  public FileSystem newFileSystem(URI uri, Map<String, ?> environment) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileSystem getFileSystem(URI uri) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Path getPath(URI uri) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void copy(Path from, Path to, CopyOption... options) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileStore getFileStore(Path path) {
    throw new UnsupportedOperationException();
  }

  @Override
  public <V extends FileAttributeView> V getFileAttributeView(
      Path path, Class<V> type, LinkOption... options) {
    return type.cast(new FixedPermissions(path));
  }

  @Override
  public void setAttribute(Path path, String name, Object value, LinkOption... options) {
    throw new UnsupportedOperationException();
  }
}

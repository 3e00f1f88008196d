package dev.millrace.engine.simulation.disk;

import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.ProviderMismatchException;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import org.jspecify.annotations.Nullable;

/**
 * A path on a simulated disk. It delegates name operations to {@code plain}, an ordinary path that
 * is never used for I/O.
 */
record DiskPath(Mount mount, Path plain) implements Path {
  private Path of(Path other) {
    return new DiskPath(mount, other);
  }

  private static Path plainOf(Path path) {
    if (path instanceof DiskPath simulated) {
      return simulated.plain;
    }
    throw new ProviderMismatchException(path + " is on the real disk");
  }

  @Override
  public FileSystem getFileSystem() {
    return mount;
  }

  @Override
  public boolean isAbsolute() {
    return plain.isAbsolute();
  }

  @Override
  public @Nullable Path getRoot() {
    return isAbsolute() ? mount.getPath("/") : null;
  }

  @Override
  public @Nullable Path getFileName() {
    return plain.getFileName() == null ? null : of(plain.getFileName());
  }

  @Override
  public @Nullable Path getParent() {
    return plain.getParent() == null ? null : of(plain.getParent());
  }

  @Override
  public int getNameCount() {
    return plain.getNameCount();
  }

  @Override
  public Path getName(int index) {
    return of(plain.getName(index));
  }

  @Override
  public Path subpath(int from, int to) {
    return of(plain.subpath(from, to));
  }

  @Override
  public boolean startsWith(Path other) {
    return plain.startsWith(plainOf(other));
  }

  @Override
  public boolean endsWith(Path other) {
    return plain.endsWith(plainOf(other));
  }

  @Override
  public Path normalize() {
    return of(plain.normalize());
  }

  @Override
  public Path resolve(Path other) {
    return of(plain.resolve(plainOf(other)));
  }

  @Override
  public Path relativize(Path other) {
    return of(plain.relativize(plainOf(other)));
  }

  @Override
  public Path toAbsolutePath() {
    return mount.getPath("/").resolve(this);
  }

  @Override
  public Path toRealPath(LinkOption... options) {
    return toAbsolutePath().normalize();
  }

  @Override
  public int compareTo(Path other) {
    return plain.compareTo(plainOf(other));
  }

  @Override
  public URI toUri() {
    throw new UnsupportedOperationException();
  }

  @Override
  public WatchKey register(
      WatchService watcher, WatchEvent.Kind<?>[] events, WatchEvent.Modifier... modifiers) {
    throw new UnsupportedOperationException();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof DiskPath path && mount.equals(path.mount) && plain.equals(path.plain);
  }

  /**
   * Hashes only the path name. Including the mount's identity hash would make hash table order
   * differ between runs.
   */
  @Override
  public int hashCode() {
    return plain.hashCode();
  }

  @Override
  public String toString() {
    return plain.toString();
  }
}

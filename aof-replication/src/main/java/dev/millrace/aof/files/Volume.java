package dev.millrace.aof.files;

import java.io.IOException;
import java.nio.file.Path;

/**
 * The file operations for which Millrace bypasses {@code java.nio.file}. A simulated {@link
 * java.nio.file.FileSystem} implements this interface too, so the path determines whether the real
 * or the simulated disk is used. Any thread.
 */
public interface Volume {
  /** The volume that holds a path. */
  static Volume of(Path path) {
    return path.getFileSystem() instanceof Volume volume ? volume : LinuxVolume.INSTANCE;
  }

  /** Fsyncs the entries of a directory. */
  void syncDirectory(Path directory) throws IOException;

  /** The free space at a path that exists; {@link Long#MAX_VALUE} if it is not known. */
  long usableBytes(Path path);

  /** How many more files the volume can hold; {@link Long#MAX_VALUE} if no limit is known. */
  default long freeInodes(Path path) {
    return Long.MAX_VALUE;
  }

  /**
   * Identifies the cached pages of a directory's files. The ID changes with a reboot, a new mount
   * of the volume, or a copy of the directory. It is empty if those cannot be detected.
   */
  default String pageCacheId(Path directory) {
    return "";
  }

  /** Opens a file for locking, and creates it if it is missing. */
  LockFile createLockFile(Path path) throws IOException;

  /** Opens an existing file for locking. */
  LockFile openLockFile(Path path) throws IOException;
}

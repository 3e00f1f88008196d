package dev.millrace.aof.files;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;

/** The {@link Volume} implementation for real Linux file systems. */
enum LinuxVolume implements Volume {
  INSTANCE;

  /**
   * Fsyncs a directory. Like Redis, ignores the error from file systems that cannot fsync
   * directories, such as some network file systems.
   */
  @Override
  public void syncDirectory(Path directory) throws IOException {
    int descriptor = Descriptors.openToRead(directory);
    try {
      Descriptors.sync(descriptor, directory);
    } finally {
      Descriptors.close(descriptor);
    }
  }

  /**
   * Returns the free space without using {@code FileStore}, which searches the mount table and
   * fails in a chroot.
   */
  @Override
  public long usableBytes(Path path) {
    File file = path.toFile();
    long usable = file.getUsableSpace();
    return usable == 0 && file.getTotalSpace() == 0 ? Long.MAX_VALUE : usable;
  }

  @Override
  public LockFile createLockFile(Path path) throws IOException {
    return FlockFile.open(path);
  }

  @Override
  public LockFile openLockFile(Path path) throws IOException {
    return FlockFile.openExisting(path);
  }
}

package dev.millrace.aof.files;

import dev.millrace.backlog.SystemCall;
import java.io.File;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;

/** The {@link Volume} implementation for real Linux file systems. */
enum LinuxVolume implements Volume {
  INSTANCE;

  private static final SystemCall STATVFS = SystemCall.returningInt("statvfs");

  // The layout of struct statvfs on 64-bit Linux.
  private static final int STATVFS_BYTES = 112;
  private static final int F_FILES = 40;
  private static final int F_FAVAIL = 56;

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
  public long freeInodes(Path path) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment status = arena.allocate(STATVFS_BYTES, Long.BYTES);
      long result = STATVFS.call(arena.allocateFrom(path.toString()).address(), status.address());
      long total = status.get(ValueLayout.JAVA_LONG, F_FILES);
      long free = status.get(ValueLayout.JAVA_LONG, F_FAVAIL);
      // File systems without a fixed number report a total of 0 or -1.
      return result < 0 || total <= 0 || free < 0 ? Long.MAX_VALUE : free;
    }
  }

  /**
   * Ext4 and XFS have a directory in sysfs while they are mounted, with a new inode number each
   * time. Unlike a mount ID, that number is not reused, and is the same in every container.
   */
  @Override
  public String pageCacheId(Path directory) {
    try {
      long device = (Long) Files.getAttribute(directory, "unix:dev");
      long major = (device >> 8) & 0xfff;
      long minor = (device & 0xff) | ((device >> 12) & 0xfff00);
      Path disk = Files.readSymbolicLink(Path.of("/sys/dev/block", major + ":" + minor));
      Path ext4 = Path.of("/sys/fs/ext4/" + disk.getFileName());
      Path mounted = Files.exists(ext4) ? ext4 : Path.of("/sys/fs/xfs/" + disk.getFileName());
      return Files.readAllLines(Path.of("/proc/sys/kernel/random/boot_id")).getFirst()
          + " "
          + Files.getAttribute(mounted, "unix:ino")
          + " "
          + Files.getAttribute(directory, "unix:ino");
    } catch (IOException otherFileSystem) {
      return "";
    }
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

package dev.millrace.aof.files;

import dev.millrace.backlog.SystemCall;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Raw file descriptors via open(2), dup(2) and close(2). sendfile needs the descriptor number,
 * which Java's channels hide. Owned by: no thread.
 */
final class Descriptors {
  private static final int O_RDONLY = 0;
  private static final int O_CLOEXEC = 0x80000;
  private static final int F_DUPFD_CLOEXEC = 1030;
  private static final int MFD_CLOEXEC = 1;
  private static final int SYNC_FILE_RANGE_WRITE = 2;
  private static final int SYNC_FILE_RANGE_WRITE_AND_WAIT = 7;
  private static final int EIO = 5;
  private static final int ENOSPC = 28;

  private static final SystemCall OPEN = SystemCall.returningInt("open");
  private static final SystemCall FCNTL = SystemCall.returningInt("fcntl");
  private static final SystemCall FSYNC = SystemCall.returningInt("fsync");
  private static final SystemCall CLOSE = SystemCall.returningInt("close");

  private Descriptors() {}

  /** Opens a file for reading; the descriptor is not inherited by child processes. */
  static int openToRead(Path path) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      long name = arena.allocateFrom(path.toString()).address();
      long fd;
      do {
        fd = OPEN.call(name, O_RDONLY | O_CLOEXEC);
      } while (fd == -SystemCall.EINTR);
      if (fd < 0) {
        throw new IOException("cannot open " + path + ": " + SystemCall.describe(fd));
      }
      return (int) fd;
    }
  }

  /** Creates a memfd, which is freed with its last descriptor. The name is only for debugging. */
  static int openInMemory(String name) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      long fd = InMemory.CREATE.call(arena.allocateFrom(name).address(), MFD_CLOEXEC);
      if (fd < 0) {
        throw new IOException("cannot create an in-memory file: " + SystemCall.describe(fd));
      }
      return (int) fd;
    }
  }

  /** The /proc path through which an open descriptor's file can be reopened. */
  static Path path(int descriptor) {
    return Path.of("/proc/self/fd/" + descriptor);
  }

  /** Holder that binds memfd_create lazily, because it is rarely needed. */
  private static final class InMemory {
    static final SystemCall CREATE = SystemCall.returningInt("memfd_create");
  }

  /** A second descriptor of the same open file or socket, not inherited by child processes. */
  static int duplicate(int descriptor) throws IOException {
    long fd = FCNTL.call(descriptor, F_DUPFD_CLOEXEC);
    if (fd < 0) {
      throw new IOException(
          "cannot duplicate descriptor " + descriptor + ": " + SystemCall.describe(fd));
    }
    return (int) fd;
  }

  /** Fsyncs a descriptor; does nothing if the file system does not support it. */
  static void sync(int descriptor, Path path) throws IOException {
    long result;
    do {
      result = FSYNC.call(descriptor);
    } while (result == -SystemCall.EINTR);
    if (result < 0 && !SystemCall.isUnsupported(result)) {
      throw new IOException("cannot fsync " + path + ": " + SystemCall.describe(result));
    }
  }

  /** Starts writing a range's dirty pages to disk. The next fsync reports any error. */
  static void startWriteback(int descriptor, long position, long bytes) {
    long _ = Writeback.START.call(descriptor, position, bytes, SYNC_FILE_RANGE_WRITE, 0, 0);
  }

  /** Writes a range's dirty pages to disk. Returns the error if that has lost data, else null. */
  static @Nullable String awaitWriteback(int descriptor, long position, long bytes) {
    long result =
        Writeback.START.call(descriptor, position, bytes, SYNC_FILE_RANGE_WRITE_AND_WAIT, 0, 0);
    return result == -EIO || result == -ENOSPC ? SystemCall.describe(result) : null;
  }

  /** Holder that binds sync_file_range lazily, because a start does not need it. */
  private static final class Writeback {
    static final SystemCall START = SystemCall.returningInt("sync_file_range");
  }

  /** Closes a descriptor. Never retries, because Linux frees the number even on error. */
  static void close(int descriptor) throws IOException {
    long result = CLOSE.call(descriptor);
    if (result < 0 && result != -SystemCall.EINTR) {
      throw new IOException(
          "cannot close descriptor " + descriptor + ": " + SystemCall.describe(result));
    }
  }
}

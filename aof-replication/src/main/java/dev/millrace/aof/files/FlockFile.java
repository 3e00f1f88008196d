package dev.millrace.aof.files;

import dev.millrace.backlog.SystemCall;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;

/**
 * A file locked with flock(2). Java's file locks are unsuitable: they use fcntl(2), so a process
 * loses the lock when it closes any descriptor of the file.
 */
final class FlockFile implements LockFile {
  private static final int O_RDWR = 2;
  private static final int O_CREAT = 0x40;
  private static final int O_CLOEXEC = 0x80000;
  private static final int OWNER_WRITES_ALL_READ = 0644;
  private static final int LOCK_EX_NB = 2 | 4;

  private static final SystemCall OPEN = SystemCall.returningInt("open");
  private static final SystemCall FLOCK = SystemCall.returningInt("flock");
  private static final SystemCall PWRITE = SystemCall.returningLong("pwrite");
  private static final SystemCall FTRUNCATE = SystemCall.returningInt("ftruncate");

  private final int descriptor;

  private FlockFile(int descriptor) {
    this.descriptor = descriptor;
  }

  /** Opens or creates the file; child processes do not inherit the descriptor. */
  static FlockFile open(Path path) throws IOException {
    return open(path, O_CREAT);
  }

  /** Opens the file without creating it. */
  static FlockFile openExisting(Path path) throws IOException {
    return open(path, 0);
  }

  private static FlockFile open(Path path, int flags) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      long name = arena.allocateFrom(path.toString()).address();
      return new FlockFile(
          (int)
              callOrThrow(
                  "open", OPEN, name, O_RDWR | flags | O_CLOEXEC, OWNER_WRITES_ALL_READ, 0));
    }
  }

  @Override
  public boolean lock() throws IOException {
    long result;
    do {
      result = FLOCK.call(descriptor, LOCK_EX_NB);
    } while (result == -SystemCall.EINTR);
    if (result < 0 && result != -SystemCall.EAGAIN) {
      throw new IOException("flock: " + SystemCall.describe(result));
    }
    return result == 0;
  }

  @Override
  public void write(String text) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment bytes = arena.allocateFrom(text);
      long length = bytes.byteSize() - 1;
      callOrThrow("pwrite", PWRITE, descriptor, bytes.address(), length, 0);
      callOrThrow("ftruncate", FTRUNCATE, descriptor, length, 0, 0);
    }
  }

  @Override
  public void close() throws IOException {
    Descriptors.close(descriptor);
  }

  private static long callOrThrow(
      String what, SystemCall call, long first, long second, long third, long fourth)
      throws IOException {
    long result;
    do {
      result = call.call(first, second, third, fourth, 0, 0);
    } while (result == -SystemCall.EINTR);
    if (result < 0) {
      throw new IOException(what + ": " + SystemCall.describe(result));
    }
    return result;
  }
}

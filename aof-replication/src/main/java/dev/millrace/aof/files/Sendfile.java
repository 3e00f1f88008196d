package dev.millrace.aof.files;

import dev.millrace.backlog.SystemCall;
import java.io.EOFException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/**
 * Sends a file to a socket without copying, using Linux's sendfile(2). No other class makes that
 * system call. It never waits for a full socket; {@link SocketPoll} does. On file systems without
 * sendfile support, such as some user-space ones, it copies the bytes instead.
 *
 * <p>{@code FileChannel.transferTo} is unsuitable, because it returns 0 for both a full socket and
 * a truncated file. A caller would retry forever on a truncated file.
 *
 * <p>Owned by: no thread; each call uses the given descriptors, and may wait for the disk.
 */
public final class Sendfile {
  // Maximum bytes per sendfile call. This keeps a call down to tens of microseconds. On a
  // non-preemptive kernel, no other thread can use the core until the call returns.
  private static final long CHUNK_BYTES_MAX = 128 << 10;
  private static final int MSG_NOSIGNAL = 0x4000;

  private static final SystemCall SENDFILE = SystemCall.returningLong("sendfile");
  private static final SystemCall PREAD = SystemCall.returningLong("pread");
  private static final SystemCall SEND = SystemCall.returningLong("send");

  private Sendfile() {}

  /**
   * Sends {@code bytes} bytes of a file from {@code position} on, as far as the socket takes them.
   *
   * @param socket descriptor of a non-blocking stream socket
   * @param file descriptor of a file open for reading; its own position is not moved
   * @return the number of bytes sent, which is less than requested (possibly 0) only if the socket
   *     is full
   * @throws EOFException if the file ends before {@code position + bytes}
   * @throws IOException when the peer is gone (EPIPE, ECONNRESET) or the file cannot be read
   */
  public static long transfer(int socket, int file, long position, long bytes) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment offset = arena.allocate(ValueLayout.JAVA_LONG);
      MemorySegment copy = null;
      long sent = 0;
      while (sent < bytes) {
        long chunkBytes = Math.min(bytes - sent, CHUNK_BYTES_MAX);
        long n;
        if (copy == null) {
          offset.set(ValueLayout.JAVA_LONG, 0, position + sent);
          n = SENDFILE.call(socket, file, offset.address(), chunkBytes, 0, 0);
          if (SystemCall.isUnsupported(n)) {
            copy = arena.allocate(CHUNK_BYTES_MAX);
            continue;
          }
        } else {
          n = PREAD.call(file, copy.address(), chunkBytes, position + sent, 0, 0);
          n = n > 0 ? SEND.call(socket, copy.address(), n, MSG_NOSIGNAL, 0, 0) : n;
        }
        if (n > 0) {
          sent += n;
          continue;
        }
        if (n == 0) {
          throw new EOFException(
              "the file ends at " + (position + sent) + ", expected " + (position + bytes));
        }
        if (n == -SystemCall.EINTR) {
          continue;
        }
        if (n != -SystemCall.EAGAIN) {
          throw new IOException(
              "sendfile stopped after " + sent + " bytes: " + SystemCall.describe(n));
        }
        break;
      }
      return sent;
    }
  }
}

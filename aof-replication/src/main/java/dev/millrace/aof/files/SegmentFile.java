package dev.millrace.aof.files;

import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/**
 * An open AOF file. I/O is positional, so many readers can share it; only one thread may write at a
 * time.
 */
public interface SegmentFile extends Closeable {
  /** The file name at the time it was opened. */
  String name();

  /** The current length in bytes. */
  long size() throws IOException;

  /**
   * Writes all remaining bytes at {@code position}. After an exception, the amount written and the
   * buffer's position are undefined, so retry the whole write.
   *
   * @throws DiskFullException only if the disk is full
   */
  void write(ByteBuffer bytes, long position) throws IOException;

  /** Reads up to the buffer's remaining bytes at {@code position}; -1 at the end of the file. */
  int read(ByteBuffer into, long position) throws IOException;

  /**
   * Fsyncs the content and length. Never simply retry after a failure: the kernel may have dropped
   * the dirty pages, and the next fsync would report success.
   *
   * @throws DiskFullException if the disk is full; rewrite the bytes, then fsync again
   * @throws java.io.InterruptedIOException if the thread was interrupted; rewrite the bytes, then
   *     fsync again
   */
  void sync() throws IOException;

  /**
   * Hints that a range was appended and will be fsynced. The disk can then write while the caller
   * goes on, and the fsync finds little left to wait for.
   */
  default void writeBehind(long from, long to) {}

  /**
   * Does a part of the next fsync's work, and returns when the disk has taken that range. It is not
   * durable before the fsync, which also reports any error.
   */
  default void writeBack(long from, long to) {}

  /** Truncates the file to {@code size} bytes. */
  void truncate(long size) throws IOException;

  /** Maps the first {@code bytes} bytes read-only, until the arena closes. */
  MemorySegment map(Arena arena, long bytes) throws IOException;

  /** Maps {@code bytes} bytes starting at {@code position}. */
  default MemorySegment map(Arena arena, long position, long bytes) throws IOException {
    return map(arena, position + bytes).asSlice(position);
  }

  /**
   * The file descriptor for sendfile(2), open for reading until this file is closed.
   *
   * @throws UnsupportedOperationException when the store is not a real file system
   */
  int descriptor() throws IOException;

  /**
   * Returns the underlying channel, for network code that sends a file from a {@link FileChannel}.
   * Closing this file closes the channel.
   *
   * @throws UnsupportedOperationException when the store is not a real file system
   */
  FileChannel channel() throws IOException;

  /** Copies the range {@code [from, to)} into an empty file and fsyncs the copy. */
  default void copy(long from, long to, SegmentFile copy) throws IOException {
    ByteBuffer piece = ByteBuffer.allocateDirect((int) Math.min(1 << 20, Math.max(1, to - from)));
    for (long at = from; at < to; at += piece.limit()) {
      piece.clear().limit((int) Math.min(piece.capacity(), to - at));
      if (!readFully(piece, at)) {
        throw new IOException("unexpected end of file in " + name());
      }
      copy.write(piece.flip(), at - from);
    }
    copy.sync();
  }

  /** Fills {@code into} from {@code position}; returns false if the file ends first. */
  default boolean readFully(ByteBuffer into, long position) throws IOException {
    long at = position;
    while (into.hasRemaining()) {
      int n = read(into, at);
      if (n <= 0) {
        return false;
      }
      at += n;
    }
    return true;
  }
}

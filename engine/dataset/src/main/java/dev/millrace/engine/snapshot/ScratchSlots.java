package dev.millrace.engine.snapshot;

import dev.millrace.aof.files.ScratchFile;
import dev.millrace.engine.memory.Region;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A {@link ScratchFile} that is divided into slots, each the size of one snapshot chunk. A slot is
 * reused once it has been read completely. The file therefore grows only as large as the peak
 * amount of unread data.
 *
 * <p>An <em>extent</em> identifies a byte range of the file. It packs the position and the length
 * into one non-zero long.
 *
 * <p>Owned by: snapshot thread.
 */
final class ScratchSlots implements AutoCloseable {
  private static final int LENGTH_BITS = 20;

  private final @Nullable Path directory;
  private final Region buffer = new Region(SnapshotChannel.CHUNK_BYTES);
  private final ByteBuffer view = buffer.view();
  private final ByteBuffer word = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder());
  private final ArrayDeque<Integer> free = new ArrayDeque<>();

  /** The number of unread bytes in each chunk-sized slot of the scratch file. */
  private int[] unread = new int[64];

  private int slots;
  private @Nullable FileChannel file;

  /** The scratch file is created lazily, on the volume of the given directory or in memory. */
  ScratchSlots(@Nullable Path directory) {
    this.directory = directory;
  }

  static long extent(long position, int bytes) {
    return position << LENGTH_BITS | bytes;
  }

  static long position(long extent) {
    return extent >>> LENGTH_BITS;
  }

  static int bytes(long extent) {
    return (int) extent & ((1 << LENGTH_BITS) - 1);
  }

  /** Reserves one chunk-sized slot of the scratch file, and returns its file position. */
  long reserve() {
    int slot = free.isEmpty() ? slots++ : free.pop();
    if (slot == unread.length) {
      unread = Arrays.copyOf(unread, 2 * slot);
    }
    return (long) slot * SnapshotChannel.CHUNK_BYTES;
  }

  /** Writes a chunk at a file position returned by {@link #reserve}. */
  void write(long position, SnapshotChunk chunk) throws IOException {
    unread[slot(position)] = chunk.fill();
    write(position, chunk.view());
  }

  /** Writes up to a chunk's worth of bytes to a slot of their own, and returns their extent. */
  long put(ByteBuffer bytes) throws IOException {
    long position = reserve();
    unread[slot(position)] = bytes.limit();
    write(position, bytes);
    return extent(position, bytes.limit());
  }

  /** Overwrites a long in the scratch file. {@link #take} must not have read that position yet. */
  void overwrite(long position, long value) throws IOException {
    write(position, word.clear().putLong(value).flip());
  }

  private void write(long position, ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      file().write(bytes, position + bytes.position());
    }
  }

  /**
   * Reads a range of the scratch file; each range may be read only once. Returns the address of the
   * bytes, valid until the next call.
   */
  long take(long extent) throws IOException {
    take(extent, view);
    return buffer.address();
  }

  /** Like {@link #take(long)}, into the caller's buffer. */
  void take(long extent, ByteBuffer into) throws IOException {
    long position = position(extent);
    into.clear().limit(bytes(extent));
    while (into.hasRemaining()) {
      if (file().read(into, position + into.position()) < 0) {
        throw new EOFException("the scratch file of the snapshot is truncated");
      }
    }
    int slot = slot(position);
    unread[slot] -= bytes(extent);
    if (unread[slot] == 0) {
      free.push(slot);
    }
  }

  private static int slot(long position) {
    return (int) (position / SnapshotChannel.CHUNK_BYTES);
  }

  private FileChannel file() throws IOException {
    if (file == null) {
      file = ScratchFile.open(directory);
    }
    return file;
  }

  @Override
  public void close() throws IOException {
    buffer.close();
    if (file != null) {
      file.close();
    }
  }
}

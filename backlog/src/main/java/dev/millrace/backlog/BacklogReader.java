package dev.millrace.backlog;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the published replication stream sequentially from a given offset.
 *
 * <p>A reader holds a reference to its current block only, so later blocks can still be trimmed. If
 * the next block has been trimmed, {@link #fellBehind} becomes true permanently and the caller
 * continues from the AOF. A reader therefore keeps at most one block in memory, plus one per
 * unreleased {@link BlockSlice}.
 *
 * <p>Owned by: the thread that opened it, or the one it was handed to.
 */
public final class BacklogReader implements AutoCloseable {
  private final Backlog backlog;
  private final int blockBytes;
  private final int blockMask;

  private long offset;
  private @Nullable Block block;

  /** A view of the whole current block for {@link #peek}; created lazily. */
  private @Nullable ByteBuffer view;

  private boolean fellBehind;
  private boolean closed;

  BacklogReader(Backlog backlog, int blockBytes, long offset, @Nullable Block retained) {
    this.backlog = backlog;
    this.blockBytes = blockBytes;
    this.blockMask = blockBytes - 1;
    this.offset = offset;
    this.block = retained;
  }

  /** Replication offset of the next byte to be read. */
  public long offset() {
    return offset;
  }

  /**
   * Returns the next bytes, at most {@code maxBytes} and all from one block. Returns null if every
   * published byte has been read, or if the reader {@link #fellBehind}.
   */
  public @Nullable BlockSlice next(int maxBytes) {
    return next(maxBytes, Long.MAX_VALUE);
  }

  /**
   * Like {@link #next(int)}, but does not read past {@code limitOffset}. For consumers that must
   * stop at an exact offset, such as the start of a new segment.
   */
  public @Nullable BlockSlice next(int maxBytes, long limitOffset) {
    int length = prepareRead(maxBytes, limitOffset);
    Block current = block;
    if (length == 0 || current == null) {
      return null;
    }
    current.retain();
    BlockSlice slice = new BlockSlice(current, offset, (int) (offset & blockMask), length);
    advance(length);
    return slice;
  }

  /**
   * Like {@link #next(int, long)}, but does not advance the reader. The returned buffer is reused,
   * which avoids an allocation per read. The caller must not modify the bytes, and must finish with
   * them before calling {@link #advance}.
   */
  public @Nullable ByteBuffer peek(int maxBytes, long limitOffset) {
    int length = prepareRead(maxBytes, limitOffset);
    Block current = block;
    if (length == 0 || current == null) {
      return null;
    }
    ByteBuffer buffer = view;
    if (buffer == null) {
      buffer = current.view(0, blockBytes);
      view = buffer;
    }
    int position = (int) (offset & blockMask);
    return buffer.limit(position + length).position(position);
  }

  /** Advances past {@code bytes} of the bytes returned by {@link #peek}. */
  public void advance(int bytes) {
    int position = (int) (offset & blockMask);
    Block current = block;
    if (current == null) {
      throw new IllegalStateException("a reader at " + offset + " went on without having looked");
    }
    Check.that(bytes >= 0 && bytes <= blockBytes - position, "a reader went on by %d bytes", bytes);
    offset += bytes;
    if (position + bytes == blockBytes) {
      // The block is fully read, so release it. Each BlockSlice holds its own reference.
      block = null;
      view = null;
      current.release();
    }
  }

  /** Retains the block at the current offset and returns its readable byte count, possibly 0. */
  private int prepareRead(int maxBytes, long limitOffset) {
    Check.that(!closed, "a closed reader was read at %d", offset);
    Check.that(maxBytes > 0, "a reader was asked for %d bytes", maxBytes);
    long end = Math.min(backlog.publishedOffset(), limitOffset);
    if (offset >= end || fellBehind) {
      return 0;
    }
    if (block == null) {
      block = backlog.retainBlock(offset);
      if (block == null) {
        fellBehind = true;
        return 0;
      }
    }
    int room = blockBytes - (int) (offset & blockMask);
    return (int) Math.min(Math.min(maxBytes, room), end - offset);
  }

  /** Bytes published and not yet read. */
  public long remainingBytes() {
    return backlog.publishedOffset() - offset;
  }

  /** True once the next byte has been trimmed; the reader then returns no more data. */
  public boolean fellBehind() {
    return fellBehind;
  }

  /** Releases the reader's block; outstanding slices stay valid. Idempotent. */
  @Override
  public void close() {
    closed = true;
    Block current = block;
    if (current != null) {
      block = null;
      view = null;
      current.release();
    }
  }
}

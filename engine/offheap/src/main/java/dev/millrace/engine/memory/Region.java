package dev.millrace.engine.memory;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A block of whole pages for itself: I/O buffers and the like. Zeroed when new, known to the
 * checked mode from construction to {@link #close()}.
 *
 * <p>Owned by: whoever holds it; any thread may create, read, write and close it.
 */
public final class Region implements AutoCloseable {
  private static final int LINE_BYTES = 64;

  /** A prime, so that regions that are created in pairs or triples still use every offset. */
  private static final int OFFSETS = 53;

  private static final AtomicInteger STAGGERED = new AtomicInteger();

  private final int offset;
  private final long address;
  private final long bytes;
  private boolean closed;

  /**
   * Maps a region.
   *
   * @param bytes length; {@link #bytes()} is exactly this, the pages behind it are rounded up
   * @throws OutOfMemoryError when the system has no more
   */
  public Region(long bytes) {
    this(bytes, 0);
  }

  private Region(long bytes, int offset) {
    this.bytes = bytes;
    this.offset = offset;
    this.address = Pages.map(offset + bytes) + offset;
    if (Memory.CHECKED) {
      CheckedMemory.regionOpened(address, bytes);
    }
  }

  /**
   * A region that begins somewhere within its first page. For many buffers of which only the first
   * bytes are used: on page boundaries those would all compete for the same few cache sets.
   */
  public static Region staggered(long bytes) {
    return new Region(bytes, LINE_BYTES * Math.floorMod(STAGGERED.getAndIncrement(), OFFSETS));
  }

  /** Maps a new, empty region and closes this one, which stays usable if the mapping is refused. */
  public Region exchange(long newBytes) {
    Region next = new Region(newBytes);
    close();
    return next;
  }

  /** Address of the first byte; page-aligned, unless the region is {@link #staggered}. */
  public long address() {
    return address;
  }

  /** Length in bytes, as asked for. */
  public long bytes() {
    return bytes;
  }

  /**
   * A new direct buffer over the whole region (its first 2 GiB at most). It must not be used after
   * {@link #close()}.
   */
  public ByteBuffer view() {
    return Memory.view(address, (int) Math.min(bytes, Integer.MAX_VALUE));
  }

  /** Unmaps the region. A second call does nothing. */
  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      if (Memory.CHECKED) {
        CheckedMemory.regionClosed(address, bytes);
      }
      Pages.unmap(address - offset, offset + bytes);
    }
  }
}

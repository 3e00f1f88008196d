package dev.millrace.engine.memory;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A dedicated memory mapping, such as an I/O buffer. Initially zeroed. {@link Memory#CHECKED} mode
 * allows access to the region until {@link #close()}.
 *
 * <p>Owned by: its holder; any thread may create, read, write and close it.
 */
public final class Region implements AutoCloseable {
  private static final int LINE_BYTES = 64;

  /**
   * The number of start offsets that {@link #staggered} assigns to new regions in turn. It is
   * prime, so that a caller that gets every second or third region still gets all offsets.
   */
  private static final int OFFSETS = 53;

  private static final AtomicInteger STAGGERED = new AtomicInteger();

  private final int offset;
  private final long address;
  private final long bytes;
  private boolean closed;

  /**
   * Maps a region.
   *
   * @param bytes the length, returned by {@link #bytes()}; the mapping is rounded up to whole pages
   * @throws OutOfMemoryError if mmap fails
   */
  public Region(long bytes) {
    MemoryWatch.require(bytes);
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
   * Creates a region that starts at a varying offset within its first page. Use this when there are
   * many buffers and most accesses go to their first bytes. If the buffers were all page-aligned,
   * those bytes would compete for the same CPU cache sets.
   */
  public static Region staggered(long bytes) {
    return new Region(bytes, LINE_BYTES * Math.floorMod(STAGGERED.getAndIncrement(), OFFSETS));
  }

  /**
   * Creates a region that may be filled only in part. The caller declares what it fills by {@link
   * MemoryWatch#require}.
   */
  public static Region sparse(long bytes) {
    return new Region(bytes, 0);
  }

  /** Maps a new, empty region and closes this one. If mmap fails, this region stays open. */
  public Region exchange(long newBytes) {
    Region next = new Region(newBytes);
    close();
    return next;
  }

  /** Address of the first byte; page-aligned, unless the region is {@link #staggered}. */
  public long address() {
    return address;
  }

  /** The requested length in bytes. */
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

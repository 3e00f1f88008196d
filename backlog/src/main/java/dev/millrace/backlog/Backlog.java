package dev.millrace.backlog;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The most recent part of the replication stream, in memory, with one writer and many readers. The
 * writer appends to fixed-size blocks and trims the oldest ones. The blocks that have not been
 * trimmed yet are called the window.
 *
 * <pre>
 *   heldStart                                      published      appended
 *       |----------------- readers ---------------------|---- writer ----|
 *   [ block n ][ block n+1 ] ...                   [ block m             ]
 *       index: block number = offset / blockBytes, slot = number modulo slots
 * </pre>
 *
 * <p>Law L2: blocks are contiguous, readers see nothing past {@link #publishedOffset}, and
 * published ≤ appended.
 *
 * <p>Law L3: nothing at or after the offset of a {@link Hold} is trimmed, and a block is not reused
 * while a reader or {@link BlockSlice} references it.
 *
 * <p>Law L7: the window normally covers the last {@code retainBytes} of the stream. It grows while
 * a hold protects older bytes. When it reaches the size limit, {@link #hasRoom} returns false. The
 * same limit applies separately to trimmed blocks that are still being read, so the total is at
 * most twice the limit. One append may exceed the limit, because an executed command cannot be
 * undone.
 *
 * <p>The writer stores the published offset with release semantics, and readers load it with
 * acquire semantics. Readers therefore see all bytes before that offset. Only the writer may call
 * {@link #append}, {@link #publish}, {@link #hasRoom}, {@link #retain} and {@link #trim}; the other
 * methods are thread-safe. Lock-free; appending allocates only when the window grows.
 *
 * <p>Owned by: executor thread.
 */
public final class Backlog implements AutoCloseable {
  private static final VarHandle PUBLISHED;
  private static final VarHandle HOLDS;
  private static final Hold[] NO_HOLDS = {};

  /** Maximum number of blocks trimmed, reclaimed or unmapped per call, which keeps calls short. */
  private static final int TRIM_BLOCKS_MAX = 4;

  static {
    try {
      MethodHandles.Lookup lookup = MethodHandles.lookup();
      PUBLISHED = lookup.findVarHandle(Backlog.class, "published", long.class);
      HOLDS = lookup.findVarHandle(Backlog.class, "holds", Hold[].class);
    } catch (ReflectiveOperationException impossible) {
      throw new ExceptionInInitializerError(impossible);
    }
  }

  /** More than any machine has, and small enough that sums with it do not overflow. */
  private static final long RETAIN_BYTES_MAX = 1L << 56;

  private final int blockBytes;
  private final int blockShift;
  private final BlockStore store;
  private final BlockIndex index;

  /** How far the backlog may grow beyond {@code retainBytes}. */
  private final long headroomBytes;

  /** Copy-on-write; replaced by compare-and-set. */
  private volatile Hold[] holds = NO_HOLDS;

  // Writer thread only.
  private @Nullable Thread writer;
  private long startOffset;
  private long appended;
  private long retainBytes;
  private long firstNumber;
  private int windowBlocks;
  private @Nullable Block current;
  private long currentAddress;

  // Written by the writer, read by any thread.
  private volatile long published;
  private volatile long heldStart;

  /**
   * The offset up to which the writer is about to trim, or has last trimmed. {@link #tryHold} reads
   * this field to detect a concurrent trim.
   */
  private volatile long trimIntent;

  private volatile boolean closed;

  /**
   * Creates an empty backlog whose next byte is at {@code startOffset}.
   *
   * @param retainBytes how much of the stream to retain for future readers
   * @param blockBytes block size, a power of two of at least 4096
   * @param limitBytes maximum backlog size while a {@link Hold} prevents trimming; raised to at
   *     least {@code retainBytes} plus two blocks
   */
  public Backlog(long startOffset, long retainBytes, int blockBytes, long limitBytes) {
    Check.that(startOffset >= 0, "a stream cannot start at %d", startOffset);
    Check.that(retainBytes >= 0, "cannot retain %d bytes", retainBytes);
    Check.that(
        blockBytes >= 4096 && Integer.bitCount(blockBytes) == 1,
        "a block of %d bytes is not a power of two of at least 4096",
        blockBytes);
    this.blockBytes = blockBytes;
    this.blockShift = Integer.numberOfTrailingZeros(blockBytes);
    this.retainBytes = Math.min(retainBytes, RETAIN_BYTES_MAX);
    this.headroomBytes = Math.max(limitBytes - retainBytes, 2L * blockBytes);
    this.index = new BlockIndex(retainBytes / blockBytes + 2);
    this.store = new BlockStore(blockBytes, Math.clamp(headroomBytes / blockBytes / 4, 2, 64));
    this.startOffset = startOffset;
    this.appended = startOffset;
    this.published = startOffset;
    this.heldStart = startOffset;
    this.trimIntent = startOffset;
    this.firstNumber = startOffset >> blockShift;
  }

  // ---- methods for the writer thread

  /**
   * Returns whether {@code bytes} more fit within the size limit. If they do not, the caller should
   * call {@link #publish}, stop accepting requests and retry later.
   *
   * <p>The backlog can be full for two reasons: a {@link Hold} lags behind the published offset, or
   * slow readers still reference too many trimmed blocks. If waiting would not free any space, this
   * method returns true even beyond the limit.
   */
  public boolean hasRoom(long bytes) {
    assert isWriter();
    trim();
    long limit = limitBytes();
    if ((long) store.retiredBlocks() * blockBytes > limit) {
      return false;
    }
    if (windowBytes() + bytes <= limit) {
      return true;
    }
    if (holdsStart() < published) {
      return false;
    }
    // No Hold prevents trimming now, but one may have blocked the trim above, so trim again. If
    // there is nothing left to trim, waiting would not free any space. In that case, accept the
    // bytes even though they exceed the size limit.
    boolean moreToTrim = trim();
    return windowBytes() + bytes <= limit || (!moreToTrim && holdsStart() >= published);
  }

  /** Appends bytes of {@code source}; readers see them after {@link #publish}. */
  public void append(MemorySegment source, long position, long bytes) {
    assert isWriter();
    long from = position;
    long left = bytes;
    while (left > 0) {
      long at = nextAddress();
      long chunkBytes = Math.min(left, roomInBlock());
      MemorySegment.copy(source, from, BlockMemory.ALL, at, chunkBytes);
      from += chunkBytes;
      left -= chunkBytes;
      appended += chunkBytes;
    }
  }

  /** Appends the bytes at an absolute address. */
  public void append(long address, long bytes) {
    append(BlockMemory.ALL, address, bytes);
  }

  /** Appends {@code length} bytes of an array. */
  public void append(byte[] source, int from, int length) {
    assert isWriter();
    int position = from;
    int left = length;
    while (left > 0) {
      long at = nextAddress();
      int chunkBytes = (int) Math.min(left, roomInBlock());
      MemorySegment.copy(source, position, BlockMemory.ALL, ValueLayout.JAVA_BYTE, at, chunkBytes);
      position += chunkBytes;
      left -= chunkBytes;
      appended += chunkBytes;
    }
  }

  /** Replication offset after the last appended byte. Writer only. */
  public long appendedOffset() {
    return appended;
  }

  /** Makes all appended bytes visible to readers, and trims a few blocks if possible. */
  public void publish() {
    assert isWriter();
    assert appended >= published : "appended " + appended + " < published " + published;
    PUBLISHED.setRelease(this, appended);
    trim();
  }

  /**
   * Sets how many recent bytes the backlog keeps for future readers. Raising or lowering this size
   * moves the size limit ({@link #limitBytes}) by the same amount.
   */
  public void retain(long bytes) {
    assert isWriter();
    Check.that(bytes >= 0, "cannot retain %d bytes", bytes);
    retainBytes = Math.min(bytes, RETAIN_BYTES_MAX);
    trim();
  }

  /**
   * Drops the blocks that are older than the last {@code retainBytes} of the stream, unless a
   * {@link Hold} still needs them. Also frees the dropped blocks that no reader uses any more. Each
   * call handles only a few blocks. {@link #publish} calls this method too.
   *
   * @return true if more can be trimmed immediately
   */
  public boolean trim() {
    assert isWriter();
    long keepFrom = published - retainBytes;
    if (firstEnd() > keepFrom && store.retiredBlocks() == 0) {
      return false;
    }
    int budget = TRIM_BLOCKS_MAX;
    while (budget > 0 && windowBlocks > 0 && firstEnd() <= keepFrom) {
      if (!trimFirst()) {
        break;
      }
      budget--;
    }
    store.reclaim(TRIM_BLOCKS_MAX);
    return budget == 0;
  }

  /**
   * Empties the backlog and restarts it at {@code offset}. The offset may move backwards, because
   * after a full sync a replica continues at its master's offset. Open readers get no more data.
   *
   * @throws AssertionError if a {@link Hold} is still open
   */
  public void restartAt(long offset) {
    assert isWriter();
    Check.that(offset >= 0, "a stream cannot start at %d", offset);
    Check.that(holds.length == 0, "the backlog is still held at %d", holdsStart());
    trimIntent = Long.MAX_VALUE;
    while (windowBlocks > 0) {
      store.retire(index.remove(firstNumber));
      firstNumber++;
      windowBlocks--;
    }
    current = null;
    startOffset = offset;
    appended = offset;
    firstNumber = offset >> blockShift;
    heldStart = offset;
    PUBLISHED.setRelease(this, offset);
    trimIntent = offset;
    store.reclaim(TRIM_BLOCKS_MAX);
  }

  /**
   * Releases ownership: the next thread to call a writer method becomes the writer. Writer only.
   */
  public void handOver() {
    assert isWriter();
    writer = null;
  }

  /** Memory used by all blocks, including the free pool. Writer only. */
  public long memoryBytes() {
    return liveBytes() + (long) store.pooledBlocks() * blockBytes;
  }

  /** The configured number of bytes retained for future readers. Writer only. */
  public long retainBytes() {
    return retainBytes;
  }

  /** The backlog size beyond which {@link #hasRoom} returns false. Writer only. */
  public long limitBytes() {
    return retainBytes + headroomBytes;
  }

  /** Size of a block. */
  public int blockBytes() {
    return blockBytes;
  }

  // ---- methods for any thread

  /** Replication offset up to which readers may read. */
  public long publishedOffset() {
    // Volatile, so that the read cannot precede a sender's request to be notified of new data.
    return (long) PUBLISHED.getVolatile(this);
  }

  /** The offset range in which a reader can be opened. */
  public OffsetRange held() {
    // Read the start before the end. Both only grow, so this order guarantees start <= end.
    long start = heldStart;
    return new OffsetRange(start, publishedOffset());
  }

  /** Opens a reader at {@code offset}; returns null if the offset is trimmed or unpublished. */
  public @Nullable BacklogReader openReader(long offset) {
    long end = publishedOffset();
    if (closed || offset < heldStart || offset > end) {
      return null;
    }
    if (offset == end) {
      // The block may not exist yet.
      return new BacklogReader(this, blockBytes, offset, retainBlock(offset));
    }
    Block block = retainBlock(offset);
    return block == null ? null : new BacklogReader(this, blockBytes, offset, block);
  }

  /**
   * Prevents trimming at or after {@code offset} until the returned hold advances or closes (law
   * L3).
   *
   * @throws AssertionError if the offset is not in the backlog; see {@link #tryHold}
   */
  public Hold hold(long offset) {
    Hold hold = tryHold(offset);
    Check.that(hold != null, "%d is not in the backlog, which holds %s", offset, held());
    return Objects.requireNonNull(hold);
  }

  /** As {@link #hold}, but null when the offset is trimmed already or not yet published. */
  public @Nullable Hold tryHold(long offset) {
    if (closed || offset > publishedOffset()) {
      return null;
    }
    Hold hold = new Hold(this, offset);
    Hold[] before;
    do {
      before = holds;
    } while (!HOLDS.compareAndSet(this, before, HoldSet.with(before, hold)));
    // Give up if the writer is trimming this offset. The writer sets trimIntent and then reads the
    // holds, while this method adds its hold and then reads trimIntent. In a race, at least one
    // thread therefore sees the other's write and backs off.
    if (trimIntent > offset) {
      hold.close();
      return null;
    }
    return hold;
  }

  /**
   * Closes the backlog. Readers get no more data, and each block is unmapped when its last
   * reference is released. Call on the writer thread, or after it has stopped.
   */
  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    heldStart = published;
    for (long number = firstNumber; windowBlocks > 0; number++, windowBlocks--) {
      index.remove(number).abandon();
    }
    current = null;
    store.close();
  }

  // ---- methods for BacklogReader and Hold

  /** Retains and returns the block containing {@code offset}, or null if it was trimmed. */
  @Nullable Block retainBlock(long offset) {
    long number = offset >> blockShift;
    Block block = index.find(number);
    return block != null && block.tryRetain(number) ? block : null;
  }

  void removeHold(Hold hold) {
    Hold[] before;
    do {
      before = holds;
    } while (!HOLDS.compareAndSet(this, before, HoldSet.without(before, hold)));
  }

  // ---- writer internals

  /** Returns the address of the next byte, starting a new block if the current one is full. */
  private long nextAddress() {
    int position = (int) (appended & (blockBytes - 1));
    if (position == 0 || current == null) {
      beginBlock();
    }
    return currentAddress + position;
  }

  private long roomInBlock() {
    return blockBytes - (appended & (blockBytes - 1));
  }

  private void beginBlock() {
    Check.that(!closed, "append to a closed backlog at %d", appended);
    trim();
    long number = appended >> blockShift;
    if (windowBlocks == 0) {
      firstNumber = number;
    }
    Check.that(
        number == firstNumber + windowBlocks,
        "block %d does not follow the window %d + %d",
        number,
        firstNumber,
        windowBlocks);
    Block block = store.take();
    block.begin(number);
    index.put(number, block, firstNumber, windowBlocks);
    windowBlocks++;
    current = block;
    currentAddress = block.address();
  }

  /** Trims the oldest block, unless a {@link Hold} still needs that block. */
  private boolean trimFirst() {
    long end = firstEnd();
    if (end > holdsStart()) {
      return false;
    }
    long before = trimIntent;
    trimIntent = end;
    if (end > holdsStart()) {
      // Another thread has just added a hold on this block, so cancel the trim. That thread may
      // notice our trimIntent and withdraw its hold, but we cannot rely on that.
      trimIntent = before;
      return false;
    }
    assert end <= published : "trimmed to " + end + " past " + published;
    heldStart = end;
    Block block = index.remove(firstNumber);
    if (block == current) {
      current = null;
    }
    firstNumber++;
    windowBlocks--;
    store.retire(block);
    return true;
  }

  private long firstEnd() {
    return (firstNumber + 1) << blockShift;
  }

  /** The lowest offset of all open holds. */
  private long holdsStart() {
    long start = Long.MAX_VALUE;
    for (Hold hold : holds) {
      start = Math.min(start, hold.offset());
    }
    return start;
  }

  private long windowBytes() {
    return windowBlocks == 0 ? 0 : appended - Math.max(startOffset, firstNumber << blockShift);
  }

  long liveBytes() {
    return (long) (windowBlocks + store.retiredBlocks()) * blockBytes;
  }

  private boolean isWriter() {
    if (writer == null) {
      writer = Thread.currentThread();
    }
    return writer == Thread.currentThread();
  }
}

package dev.millrace.engine.snapshot;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.memory.Loan;
import java.io.IOException;
import java.lang.invoke.VarHandle;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import org.jctools.queues.varhandle.SpscUnboundedVarHandleArrayQueue;
import org.jctools.queues.varhandle.SpscVarHandleArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * Carries snapshot entries from the executor to the snapshot thread in 256 KiB chunks. The snapshot
 * thread encodes, writes and recycles the chunks.
 *
 * <p>Entries come from the keyspace scan, and from commands that are about to change an unsaved
 * entry. The queue has no hard limit; backpressure bounds its memory (law L7). As the queue grows,
 * the keyspace scan pauses first ({@link #hasRoom}). Expiry and lazy freeing pause next ({@link
 * #isCrowded}). Finally, write commands wait ({@link #isCongested}).
 *
 * <p>A chunk may end with a long string that the dataset has lent. It counts with that string.
 *
 * <p>A command or transaction that has already started does not wait. It can still grow the queue
 * by one copy of each small value that it changes.
 *
 * <p>No call blocks (law L6), and nothing is allocated once the chunk pool has warmed up.
 *
 * <p>{@link #put} returns false once the snapshot has failed; the caller must then cancel the scan
 * and call {@link #abort}. Every snapshot must end with {@link #finish} or {@link #abort}, after
 * which nothing may be added.
 *
 * <p>Owned by: executor thread; the consumer methods run on the snapshot thread.
 */
public final class SnapshotChannel {
  /** Size of a chunk. */
  public static final int CHUNK_BYTES = 256 << 10;

  private static final long PARK_NANOS = 1_000_000_000L;

  // Queue size thresholds, as multiples of softBytes. At BEHIND, the snapshot ignores its write
  // rate limit. At CROWDED, expiry and lazy freeing pause. At SPILL, chunks move to a scratch file.
  // The thresholds are far apart, so that overshooting one does not trigger the next.
  private static final int BEHIND_FACTOR = 2;
  private static final int CROWDED_FACTOR = 3;
  private static final int SPILL_FACTOR = 4;

  /** How the executor ended the snapshot. */
  private enum EndState {
    OPEN,
    FINISHED,
    ABORTED
  }

  private final Environment environment;
  private final long softBytes;
  private final long congestedBytes;
  private final IntConsumer whenConsumed;
  private final SpscUnboundedVarHandleArrayQueue<SnapshotChunk> full;
  private final SpscVarHandleArrayQueue<SnapshotChunk> empty;

  // The chunks that are being filled.
  private @Nullable SnapshotChunk main;
  private @Nullable SnapshotChunk slices;

  /** The ID of the large value that the current {@link Fragment} belongs to. */
  private int slicedValue;

  private long takenBytes;
  private long consumed;

  // Published by the executor to the snapshot thread.
  private volatile EndState endState = EndState.OPEN;
  private volatile boolean outOfMemory;
  private volatile long handedOverBytes;
  // Published by the snapshot thread to the executor.
  private volatile long consumedBytes;
  private volatile boolean failed;
  private volatile @Nullable Thread sleeper;

  SnapshotChannel(
      Environment environment, long softBytes, long congestedBytes, IntConsumer whenConsumed) {
    this.environment = environment;
    if (softBytes < CHUNK_BYTES || congestedBytes < softBytes) {
      throw new IllegalArgumentException(
          "bounds of " + softBytes + " and " + congestedBytes + " bytes leave no room for a chunk");
    }
    this.softBytes = softBytes;
    this.congestedBytes = congestedBytes;
    this.whenConsumed = whenConsumed;
    int chunks = Math.toIntExact(congestedBytes / CHUNK_BYTES + 4);
    this.full = new SpscUnboundedVarHandleArrayQueue<>(chunks);
    this.empty = new SpscVarHandleArrayQueue<>(chunks);
  }

  /** Whether the queue has room for the snapshot's keyspace scan to continue. */
  public boolean hasRoom() {
    return inFlightBytes() < softBytes;
  }

  /**
   * Whether the snapshot's queue is so long that expiry and lazy freeing should pause. They queue
   * each unsaved entry before deleting it. Without a pause, they could fill the queue and stall
   * write commands.
   */
  public boolean isCrowded() {
    return inFlightBytes() >= Math.min(CROWDED_FACTOR * softBytes, congestedBytes);
  }

  /** Whether commands that change the dataset should wait. */
  public boolean isCongested() {
    return inFlightBytes() >= congestedBytes;
  }

  /** Total size of the chunks queued for or held by the snapshot thread. */
  public long inFlightBytes() {
    return handedOverBytes - consumedBytes;
  }

  /** Whether the snapshot has failed and accepts no more entries. */
  public boolean hasFailed() {
    return failed || outOfMemory;
  }

  /**
   * Adds a key with a string value.
   *
   * @param expireAtMillis {@link RdbEntry#NONE} if the key does not expire
   * @param idleSeconds {@link RdbEntry#NONE} to omit it, as under a non-LRU policy
   * @param frequency the LFU counter; {@link RdbEntry#NONE} to omit it
   * @return false if the snapshot has failed
   */
  public boolean put(
      int database,
      long keyAddress,
      int keyLength,
      long expireAtMillis,
      long idleSeconds,
      int frequency,
      long valueAddress,
      long valueLength) {
    beginString(
        database, keyAddress, keyLength, expireAtMillis, idleSeconds, frequency, valueLength);
    bytes(SnapshotLane.MAIN, valueAddress, valueLength);
    return !hasFailed();
  }

  /** Adds a key whose string follows, by {@link #bytes} or {@link #borrow}. */
  void beginString(
      int database,
      long keyAddress,
      int keyLength,
      long expireAtMillis,
      long idleSeconds,
      int frequency,
      long valueLength) {
    SnapshotChunk chunk = withRoom(SnapshotLane.MAIN, SnapshotChunk.HEAD_BYTES);
    if (chunk != null) {
      chunk.head(
          database,
          keyLength,
          expireAtMillis,
          idleSeconds,
          frequency,
          SnapshotChunk.KIND_STRING,
          valueLength);
      bytes(SnapshotLane.MAIN, keyAddress, keyLength);
    }
  }

  /** Adds a string without copying it. Its loan is returned once the string is written. */
  void borrow(Loan block, int bytes) {
    if (main == null) {
      // The snapshot has failed.
      block.release();
    } else {
      main.borrow(block, bytes);
      handOver(SnapshotLane.MAIN);
    }
  }

  /** Like {@link #put}, for an integer-encoded string value. */
  public boolean putInteger(
      int database,
      long keyAddress,
      int keyLength,
      long expireAtMillis,
      long idleSeconds,
      int frequency,
      long value) {
    SnapshotChunk chunk = withRoom(SnapshotLane.MAIN, SnapshotChunk.HEAD_BYTES);
    if (chunk == null) {
      return false;
    }
    chunk.head(
        database,
        keyLength,
        expireAtMillis,
        idleSeconds,
        frequency,
        SnapshotChunk.KIND_INTEGER,
        value);
    bytes(SnapshotLane.MAIN, keyAddress, keyLength);
    return !hasFailed();
  }

  /** Starts a new piece ({@link Fragment}) of a large value that is saved incrementally. */
  void beginFragment(int value, int kind, int gap, long high, long low) {
    // Require room for the fragment's header plus a little data. A value's LAST fragment holds only
    // a short end marker, so that fragment is then never split across two chunks.
    int bytes = Fragment.HEADER_BYTES + SnapshotChunk.HEAD_BYTES;
    SnapshotChunk chunk = slices;
    if (chunk == null || chunk.room() < bytes) {
      chunk = nextChunk(SnapshotLane.SLICES);
    }
    slicedValue = value;
    if (chunk != null) {
      chunk.beginFragment(value, kind, gap, high, low);
    }
  }

  /**
   * Resumes writing the large value with this ID. If another large value was written in between,
   * starts a new {@link Fragment}.
   */
  void continueValue(int value) {
    if (value != slicedValue) {
      beginFragment(value, Fragment.CONTINUED, 0, 0, 0);
    }
  }

  /**
   * Sends both partly filled chunks to the snapshot thread. Call after writing the last fragment of
   * a large value.
   *
   * <p>The MAIN chunk, which holds the small entries, must go first. The snapshot thread may have
   * encoded only half of a small entry. It needs the other half before it can start on the large
   * value.
   */
  void completeValue() {
    handOver(SnapshotLane.MAIN);
    handOver(SnapshotLane.SLICES);
  }

  /**
   * Starts an entry whose value is written in parts. This method adds the key and its metadata, as
   * {@link #put} does. The caller then adds the value with {@link #part} and {@link #bytes}, and
   * ends it with {@link SnapshotChunk#PART_END}. The parts are dropped if the snapshot has failed.
   */
  void beginValue(
      SnapshotLane lane,
      int database,
      long keyAddress,
      int keyLength,
      long expireAtMillis,
      long idleSeconds,
      int frequency,
      int rdbType) {
    SnapshotChunk chunk = withRoom(lane, SnapshotChunk.HEAD_BYTES);
    if (chunk != null) {
      chunk.head(
          database,
          keyLength,
          expireAtMillis,
          idleSeconds,
          frequency,
          SnapshotChunk.KIND_PARTS,
          rdbType);
      bytes(lane, keyAddress, keyLength);
    }
  }

  /**
   * Appends one element, such as a length or a number, to the value started by {@link #beginValue}.
   */
  void part(SnapshotLane lane, int tag, long value) {
    SnapshotChunk chunk = withRoom(lane, SnapshotChunk.PART_BYTES);
    if (chunk != null) {
      chunk.part(tag, value);
    }
  }

  /** Appends bytes to the key or string that is being written to the given {@link SnapshotLane}. */
  void bytes(SnapshotLane lane, long address, long bytes) {
    for (long copied = 0; copied < bytes; ) {
      SnapshotChunk chunk = withRoom(lane, 1);
      if (chunk == null) {
        return;
      }
      copied += chunk.append(address + copied, bytes - copied);
    }
  }

  /** Signals that all entries have been added, so that the file can be completed. */
  public void finish() {
    handOver(SnapshotLane.MAIN);
    handOver(SnapshotLane.SLICES);
    end(EndState.FINISHED);
  }

  /** Cancels the snapshot, even after finish(), so that the file is deleted. */
  public void abort() {
    for (SnapshotLane lane : SnapshotLane.values()) {
      SnapshotChunk chunk = filling(lane);
      filling(lane, null);
      if (chunk != null) {
        chunk.close();
      }
    }
    end(EndState.ABORTED);
  }

  private void end(EndState how) {
    if (endState != EndState.OPEN && (endState != EndState.FINISHED || how != EndState.ABORTED)) {
      throw new IllegalStateException("the snapshot has ended before: " + endState);
    }
    endState = how;
    wake();
  }

  /**
   * Returns a chunk with at least {@code bytes} free bytes, starting a new chunk if necessary.
   * Returns null if the snapshot has failed.
   */
  private @Nullable SnapshotChunk withRoom(SnapshotLane lane, int bytes) {
    SnapshotChunk chunk = filling(lane);
    if (chunk != null && chunk.room() >= bytes) {
      return chunk;
    }
    chunk = nextChunk(lane);
    if (chunk != null && lane == SnapshotLane.SLICES) {
      chunk.beginFragment(slicedValue, Fragment.CONTINUED, 0, 0, 0);
    }
    return chunk;
  }

  /**
   * Sends the current chunk to the snapshot thread, and returns an empty replacement. Returns null
   * if the snapshot has failed.
   */
  private @Nullable SnapshotChunk nextChunk(SnapshotLane lane) {
    assert endState == EndState.OPEN : "put after the end";
    handOver(lane);
    if (hasFailed()) {
      return null;
    }
    SnapshotChunk chunk = empty.poll();
    if (chunk == null) {
      try {
        chunk = new SnapshotChunk();
      } catch (OutOfMemoryError e) {
        outOfMemory = true;
        wake();
        return null;
      }
    }
    chunk.clear(lane);
    filling(lane, chunk);
    return chunk;
  }

  private void handOver(SnapshotLane lane) {
    SnapshotChunk chunk = filling(lane);
    if (chunk == null) {
      return;
    }
    filling(lane, null);
    chunk.endFragment();
    long total = handedOverBytes + (long) chunk.weight() * CHUNK_BYTES;
    handedOverBytes = total;
    full.offer(chunk);
    wake();
  }

  private @Nullable SnapshotChunk filling(SnapshotLane lane) {
    return lane == SnapshotLane.MAIN ? main : slices;
  }

  private void filling(SnapshotLane lane, @Nullable SnapshotChunk chunk) {
    if (lane == SnapshotLane.MAIN) {
      main = chunk;
    } else {
      slices = chunk;
    }
  }

  private void wake() {
    // Pairs with the fence in sleep(). Either this thread sees that the snapshot thread is asleep,
    // or the snapshot thread sees the new chunk.
    VarHandle.fullFence();
    Thread asleep = sleeper;
    if (asleep != null) {
      LockSupport.unpark(asleep);
    }
  }

  // The methods below run on the snapshot thread.

  /**
   * Waits for the next chunk; returns null once the snapshot has ended and no chunk is left.
   *
   * @throws IOException if the executor could not allocate a chunk
   * @throws InterruptedException if the thread was interrupted
   */
  @Nullable SnapshotChunk take() throws IOException, InterruptedException {
    while (true) {
      if (outOfMemory) {
        throw new IOException("out of memory while copying the dataset");
      }
      if (endState == EndState.ABORTED) {
        return null;
      }
      // Check for FINISHED before polling. In the opposite order, a final chunk that is queued
      // between the two steps would be missed.
      boolean last = endState == EndState.FINISHED;
      SnapshotChunk chunk = full.poll();
      if (chunk != null || last) {
        takenBytes += chunk == null ? 0 : (long) chunk.weight() * CHUNK_BYTES;
        return chunk;
      }
      sleep();
      if (Thread.interrupted()) {
        throw new InterruptedException("the snapshot thread was interrupted");
      }
    }
  }

  /**
   * Whether the snapshot thread is falling behind write commands. Before a command changes an
   * unsaved entry, it queues the old version. The snapshot's own keyspace scan pauses before the
   * queue gets this long.
   */
  boolean isBehind() {
    return handedOverBytes - takenBytes > BEHIND_FACTOR * softBytes;
  }

  /**
   * Whether the queue is so long that write commands may soon have to wait. The snapshot thread
   * then moves chunks to a scratch file, which is faster than encoding them.
   */
  boolean shouldSpill() {
    return handedOverBytes - takenBytes > SPILL_FACTOR * softBytes;
  }

  /** Whether the executor cancelled the snapshot for a reason other than lack of memory. */
  boolean wasAborted() {
    return endState == EndState.ABORTED && !outOfMemory;
  }

  /** Recycles a chunk returned by {@link #take}. */
  void recycle(SnapshotChunk chunk) {
    int bytes = chunk.fill() + chunk.lentBytes();
    consumed += (long) chunk.weight() * CHUNK_BYTES;
    chunk.returnLoan();
    boolean pooled = empty.size() < softBytes / CHUNK_BYTES;
    if (!pooled || !empty.offer(chunk)) {
      chunk.close();
    }
    consumedBytes = consumed;
    whenConsumed.accept(bytes);
  }

  /** Signals to the executor that the snapshot has failed. */
  void fail() {
    failed = true;
  }

  /** Waits until the executor has finished or aborted the snapshot, then frees all chunks. */
  void drain() {
    while (true) {
      boolean ended = endState != EndState.OPEN;
      for (SnapshotChunk chunk = full.poll(); chunk != null; chunk = full.poll()) {
        recycle(chunk);
      }
      if (ended) {
        break;
      }
      sleep();
      // Ignore interrupts, because this thread must wait until the executor ends the snapshot.
      // Clear the interrupt flag, or sleep() would return immediately every time.
      Thread.interrupted();
    }
    // Free the pooled chunks. This is safe, because the executor has ended the snapshot and no
    // longer takes or queues chunks.
    for (SnapshotChunk chunk = empty.poll(); chunk != null; chunk = empty.poll()) {
      chunk.close();
    }
  }

  private void sleep() {
    sleeper = Thread.currentThread();
    VarHandle.fullFence();
    boolean failureToReport = outOfMemory && !failed;
    if (full.isEmpty() && endState == EndState.OPEN && !failureToReport) {
      environment.parkNanos(PARK_NANOS);
    }
    sleeper = null;
  }
}

package dev.millrace.engine.protocol;

import dev.millrace.engine.memory.Loan;
import dev.millrace.engine.memory.Memory;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One client's unsent reply bytes: a bounded chain of buffers that can grow and be truncated.
 * {@link ReplyWriter} adds the RESP encoding.
 *
 * <p>Owned by: executor thread.
 */
public abstract sealed class ReplyChain permits ReplyWriter {
  /** Room for the longest header: a type byte, 20 digits, CRLF. */
  static final int HEADER_BYTES = 24;

  /** Limits how much output may be buffered before a flush. */
  @FunctionalInterface
  public interface Bound {
    /** Whether this many pending bytes are allowed; checked once per buffer. */
    boolean admits(long bytesPending);
  }

  final ReplyPool pool;
  private final ReplySink sink;
  private final BorrowedValues borrowed = new BorrowedValues();
  private @Nullable Bound bound;
  private boolean overflowed;

  private @Nullable ReplyBuffer head;
  private @Nullable ReplyBuffer tail;

  /** The write address. Call {@link #ensureRoom} or {@link #spaceFor} before writing. */
  long at;

  private long limit;
  private long sealedBytes;

  // A stack of header positions for open collections whose length is not yet known.
  private @Nullable ReplyBuffer[] openBuffer = new @Nullable ReplyBuffer[4];
  private int[] openPosition = new int[4];
  private int openCount;

  ReplyChain(ReplyPool pool, ReplySink sink) {
    this.pool = pool;
    this.sink = sink;
  }

  /**
   * Limits how much output may accumulate before the next flush (law L7). By default there is no
   * limit.
   */
  public void bound(Bound value) {
    bound = value;
  }

  /**
   * Whether the output limit was exceeded. All pending and future output is then discarded, so the
   * client gets no more replies. Commands with unbounded output check this to stop early.
   */
  public boolean isOverflowed() {
    return overflowed;
  }

  /**
   * The number of bytes written since the last flush. Pass this value to {@link #truncate} later to
   * discard what was written in between.
   */
  public long bytesPending() {
    return tail == null ? 0 : sealedBytes + (at - tail.address());
  }

  /** The values that were appended without a copy and are not sent yet, flushed or not. */
  public BorrowedValues borrowed() {
    return borrowed;
  }

  /** Like {@link #bytesPending}, without the room for headers of unfinished collections. */
  public long bytesFilled() {
    return bytesPending() - (long) openCount * HEADER_BYTES;
  }

  /**
   * Discards all output after {@code mark}, including unfinished collections. The mark is a value
   * of {@link #bytesPending} taken between commands. Used for {@code CLIENT REPLY OFF}, other
   * suppressed replies, and commands that fail midway.
   */
  public void truncate(long mark) {
    assert overflowed || mark <= bytesPending();
    while (openCount > 0) {
      openCount--;
      openBuffer[openCount] = null;
    }
    if (overflowed || mark == bytesPending()) {
      return;
    }
    seal();
    ReplyBuffer last = null;
    long before = 0;
    ReplyBuffer b = head;
    while (b != null && before + b.length <= mark && before < mark) {
      before += b.length;
      last = b;
      b = b.next;
    }
    if (b != null && before < mark) {
      b.length = (int) (mark - before);
      last = b;
      b = b.next;
    }
    if (last == null) {
      head = null;
      tail = null;
      sealedBytes = 0;
      at = 0;
      limit = 0;
    } else {
      last.next = null;
      tail = last;
      sealedBytes = mark - last.length;
      at = last.address() + last.length;
      limit = last.address() + last.capacity();
    }
    if (b != null) {
      b.discardChain();
    }
  }

  /**
   * Detaches the pending output without sending it, for the reply gate or for the server's own use.
   * Returns null if there is none.
   */
  public @Nullable ReplyBuffer take() {
    assert openCount == 0 : "a collection is still open";
    seal();
    ReplyBuffer first = head;
    head = null;
    tail = null;
    at = 0;
    limit = 0;
    sealedBytes = 0;
    if (overflowed && first != null) {
      first.discardChain();
      return null;
    }
    return first;
  }

  /**
   * Sends the pending output. Both arguments take effect even if there is no output.
   *
   * @param completes a request batch that the executor has finished and returns to the connection;
   *     null if there is none
   * @param closeAfter whether to close the connection after sending
   */
  public void flush(@Nullable RequestBuffer completes, boolean closeAfter) {
    ReplyBuffer first = take();
    if (first != null || completes != null || closeAfter) {
      sink.send(first, completes, closeAfter);
    }
  }

  /** Discards all pending and future output, because the client is being closed. */
  public void drop() {
    overflowed = true;
    if (tail != null) {
      overflow(tail);
    }
  }

  /** Appends bytes that are already RESP-encoded. */
  public void raw(byte[] bytes) {
    int from = 0;
    while (from < bytes.length) {
      int n = (int) Math.min(bytes.length - from, spaceFor(bytes.length - from));
      Memory.put(at, bytes, from, n);
      at += n;
      from += n;
    }
  }

  /** Appends off-heap bytes that are already RESP-encoded. */
  public void raw(long address, long length) {
    if (length > 0 && length <= limit - at) {
      Memory.copy(address, at, length);
      at += length;
    } else {
      copyAcrossBuffers(address, length);
    }
  }

  private void copyAcrossBuffers(long address, long length) {
    long from = address;
    long left = length;
    while (left > 0) {
      long n = Math.min(left, spaceFor(left));
      Memory.copy(from, at, n);
      at += n;
      from += n;
      left -= n;
    }
  }

  /**
   * Appends a value from the dataset without copying, and takes ownership of the {@link Loan}. If a
   * buffer allocation fails, the caller keeps ownership.
   *
   * @param pieceBytes in what steps the value stops counting as output while it is sent
   */
  final void append(Loan value, int length, int pieceBytes) {
    assert length > 0;
    ReplyBuffer before = Objects.requireNonNull(tail);
    // The value is appended as a read-only buffer. Allocate a writable buffer for the output that
    // follows the value.
    next(1);
    if (overflowed) {
      value.release();
      return;
    }
    ReplyBuffer last = Objects.requireNonNull(tail);
    for (int from = 0; from < length; ) {
      int bytes = Math.min(pieceBytes, length - from);
      ReplyBuffer.Lent piece = new ReplyBuffer.Lent(value, from, bytes, from + bytes == length);
      borrowed.add(piece);
      before.next = piece;
      before = piece;
      from += bytes;
    }
    before.next = last;
    sealedBytes += length;
    if (bound != null && !bound.admits(sealedBytes)) {
      overflow(last);
    }
  }

  /** Leaves room for a header that is written later. Gaps may be nested. */
  final void openGap() {
    ensureRoom(HEADER_BYTES);
    if (openCount == openPosition.length) {
      openBuffer = Arrays.copyOf(openBuffer, openCount * 2);
      openPosition = Arrays.copyOf(openPosition, openCount * 2);
    }
    ReplyBuffer current = Objects.requireNonNull(tail);
    openBuffer[openCount] = current;
    openPosition[openCount] = (int) (at - current.address());
    openCount++;
    at += HEADER_BYTES;
  }

  /**
   * The address of the header space reserved by the innermost {@link #openGap}. Invalid once the
   * chain {@link #isOverflowed}.
   */
  final long gap() {
    return Objects.requireNonNull(openBuffer[openCount - 1]).address()
        + openPosition[openCount - 1];
  }

  /**
   * Closes the innermost gap that {@link #openGap} reserved for a header. The header is usually
   * shorter than the gap, so the bytes after the gap are moved back to {@code headerEnd}. Only the
   * buffer that contains the gap changes.
   */
  final void closeGap(long headerEnd) {
    long content = gap() + HEADER_BYTES;
    openCount--;
    ReplyBuffer buffer = Objects.requireNonNull(openBuffer[openCount]);
    openBuffer[openCount] = null;
    if (overflowed) {
      return;
    }
    long end = buffer == tail ? at : buffer.address() + buffer.length;
    Memory.copy(content, headerEnd, end - content);
    long shift = content - headerEnd;
    if (buffer == tail) {
      at -= shift;
    } else {
      buffer.length -= (int) shift;
      sealedBytes -= shift;
    }
  }

  final void put(byte b) {
    Memory.putByte(at, b);
    at++;
  }

  /**
   * Announces the size of the next reply, so that an empty chain can start with a buffer that holds
   * the whole reply. A reply in a single buffer is cheaper to send, because it can share a system
   * call with other clients' replies.
   */
  final void expect(long bytes) {
    if (tail == null) {
      next(bytes <= ReplyPool.MEDIUM_BYTES ? bytes : HEADER_BYTES);
    }
  }

  /** Ensures contiguous space for a small number of bytes. */
  final void ensureRoom(int bytes) {
    if (limit - at < bytes) {
      next(bytes);
    }
  }

  /**
   * Returns the free space in the last buffer. If that buffer is full, first adds one sized for
   * {@code wanted} bytes.
   */
  final long spaceFor(long wanted) {
    if (at == limit) {
      next(wanted);
    }
    return limit - at;
  }

  private void next(long wanted) {
    seal();
    if (tail != null) {
      if (overflowed || (bound != null && !bound.admits(sealedBytes + tail.length))) {
        overflow(tail);
        return;
      }
      sealedBytes += tail.length;
    }
    ReplyBuffer fresh = pool.take(wanted);
    if (tail == null) {
      head = fresh;
    } else {
      tail.next = fresh;
    }
    tail = fresh;
    at = fresh.address();
    limit = at + fresh.capacity();
  }

  /**
   * Discards the pending output. One buffer is kept as scratch space for further writes, which are
   * never sent.
   */
  private void overflow(ReplyBuffer last) {
    overflowed = true;
    ReplyBuffer b = Objects.requireNonNull(head);
    while (b != last) {
      ReplyBuffer following = Objects.requireNonNull(b.next);
      b.next = null;
      b.discardChain();
      b = following;
    }
    head = last;
    sealedBytes = 0;
    at = last.address();
    limit = at + last.capacity();
  }

  private void seal() {
    if (tail != null) {
      tail.length = (int) (at - tail.address());
    }
  }
}

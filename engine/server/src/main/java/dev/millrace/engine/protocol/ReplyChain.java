package dev.millrace.engine.protocol;

import dev.millrace.engine.memory.Loan;
import dev.millrace.engine.memory.Memory;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of one client's replies until they are sent: a chain of buffers that grows, is cut
 * back, and is bounded. What the bytes mean is {@link ReplyWriter}'s business.
 *
 * <p>Owned by: executor thread.
 */
public abstract sealed class ReplyChain permits ReplyWriter {
  /** Room for the longest header: a type byte, 20 digits, CRLF. */
  static final int HEADER_BYTES = 24;

  /** Says how much may be written before it is sent. */
  @FunctionalInterface
  public interface Bound {
    /** Whether so many bytes may wait here; asked once per buffer. */
    boolean admits(long bytesPending);
  }

  final ReplyPool pool;
  private final ReplySink sink;
  private @Nullable Bound bound;
  private boolean overflowed;

  private @Nullable ReplyBuffer head;
  private @Nullable ReplyBuffer tail;

  /** Where the next byte goes; {@link #room} or {@link #spaceFor} come first. */
  long at;

  private long limit;
  private long sealedBytes;

  // Collections whose length is not known yet: where the header will go, innermost last.
  private @Nullable ReplyBuffer[] openBuffer = new @Nullable ReplyBuffer[4];
  private int[] openPosition = new int[4];
  private int openCount;

  ReplyChain(ReplyPool pool, ReplySink sink) {
    this.pool = pool;
    this.sink = sink;
  }

  /** Sets how much may be written between two flushes (L7); without it, any amount. */
  public void bound(Bound value) {
    bound = value;
  }

  /**
   * True when more was written than the bound admits. What was written is gone by then, what is
   * written from now on is dropped: the client cannot be told anything any more. A command that
   * writes without an end looks here.
   */
  public boolean isOverflowed() {
    return overflowed;
  }

  /** Bytes written and not flushed. Also a mark for {@link #truncate}. */
  public long bytesPending() {
    return tail == null ? 0 : sealedBytes + (at - tail.address());
  }

  /**
   * Unwrites everything after a mark taken at a command boundary, collections left open included:
   * {@code CLIENT REPLY OFF}, a command that must stay silent or fails halfway.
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
   * Takes what was written, unsent: to be sent later (the reply gate) or read by the server itself.
   * Null when there is nothing.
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
   * Sends what was written. With nothing written and nothing else to say this does nothing.
   *
   * @param completes the batch that is done with; null when the executor keeps it or there is none
   * @param closeAfter whether the connection closes once this was sent
   */
  public void flush(@Nullable RequestBuffer completes, boolean closeAfter) {
    ReplyBuffer first = take();
    if (first != null || completes != null || closeAfter) {
      sink.send(first, completes, closeAfter);
    }
  }

  /** Drops what is written and not sent, and all that is to come: the client is being closed. */
  public void drop() {
    overflowed = true;
    if (tail != null) {
      overflow(tail);
    }
  }

  /** Bytes that are RESP already. */
  public void raw(byte[] bytes) {
    int from = 0;
    while (from < bytes.length) {
      int n = (int) Math.min(bytes.length - from, spaceFor(bytes.length - from));
      Memory.put(at, bytes, from, n);
      at += n;
      from += n;
    }
  }

  /** Bytes that are RESP already, from memory. */
  public void raw(long address, long length) {
    if (length > 0 && length <= limit - at) {
      Memory.copy(address, at, length);
      at += length;
    } else {
      spread(address, length);
    }
  }

  private void spread(long address, long length) {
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
   * Takes over bytes that stay where they are, unless the system refuses a buffer to follow them.
   */
  final void append(Loan value, int length) {
    ReplyBuffer before = Objects.requireNonNull(tail);
    // Never the last of the chain, for that one is written to.
    next(1);
    if (overflowed) {
      value.giveBack();
      return;
    }
    ReplyBuffer last = Objects.requireNonNull(tail);
    ReplyBuffer lent = new ReplyBuffer.Lent(value, length);
    before.next = lent;
    lent.next = last;
    sealedBytes += length;
    if (bound != null && !bound.admits(sealedBytes)) {
      overflow(last);
    }
  }

  /** Leaves room for a header that is written later. Gaps may be nested. */
  final void openGap() {
    room(HEADER_BYTES);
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

  /** Address of the innermost gap; it has none once the chain {@link #isOverflowed}. */
  final long gap() {
    return Objects.requireNonNull(openBuffer[openCount - 1]).address()
        + openPosition[openCount - 1];
  }

  /**
   * Moves what follows the innermost gap in the same buffer down to where its header ends. Later
   * buffers stay as they are.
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
   * Announces that many bytes. If they are the first, they get a buffer that holds them all: a
   * reply in one piece is sent together with those of other clients, in one system call.
   */
  final void expect(long bytes) {
    if (tail == null) {
      next(bytes <= ReplyPool.MEDIUM_BYTES ? bytes : HEADER_BYTES);
    }
  }

  /** Makes sure that so few bytes lie in one piece. */
  final void room(int bytes) {
    if (limit - at < bytes) {
      next(bytes);
    }
  }

  /** Free bytes at the current place, a new buffer for {@code wanted} bytes when there are none. */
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

  /** Gives back all buffers but one, over which is written again and again. */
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

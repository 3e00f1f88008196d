package dev.millrace.engine.net;

import dev.millrace.engine.protocol.ProtocolError;
import dev.millrace.engine.protocol.RequestDecoder;
import dev.millrace.engine.protocol.RequestLimits;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Splits one connection's input into batches. At most one batch is in flight to the executor.
 *
 * <pre>
 *   socket → (read ahead) → filling ──(next)──→ in flight ──(returned)──→ pool
 * </pre>
 *
 * While a batch is in flight, the next fills up to {@link #BATCH_BYTES} or {@link #BATCH_COMMANDS}.
 * An idle connection holds no buffer.
 *
 * <p>Owned by: the connection's event loop, unless a method states otherwise.
 */
final class RequestQueue {
  /** A batch is full once it has this many bytes and a complete command. */
  static final int BATCH_BYTES = 64 * 1024;

  static final int BATCH_COMMANDS = 1024;

  /** Read-ahead data is copied into a batch in pieces of this size. */
  private static final int PIECE_BYTES = 32 * 1024;

  /**
   * How many pieces of read-ahead data {@link #refill} copies before other connections get a turn.
   */
  private static final int PIECES_AT_ONCE = 32;

  private static final Logger LOG = LoggerFactory.getLogger(RequestQueue.class);

  private enum Decoding {
    CURRENT,
    /**
     * Decoding is paused until the executor has run the previous command of this unauthenticated
     * client. If that command is a successful AUTH, higher size limits apply to the next request.
     */
    POSTPONED,
    /** Input is ignored, because of a protocol error or because the connection is closing. */
    STOPPED
  }

  private final Connection connection;
  private final LoopMailbox mailbox;
  private final RequestDecoder decoder;
  private final ReadAhead ahead = new ReadAhead();
  private @Nullable RequestBatch filling;
  private @Nullable RequestBatch inFlight;
  private Decoding decoding = Decoding.CURRENT;

  RequestQueue(Connection connection, LoopMailbox mailbox, RequestLimits limits) {
    this.connection = connection;
    this.mailbox = mailbox;
    this.decoder = new RequestDecoder(mailbox.lookup(), limits);
  }

  boolean ignoresInput() {
    return decoding == Decoding.STOPPED;
  }

  /** Accepts bytes from the socket. Not to be called while {@link #ignoresInput} is true. */
  void receive(long address, int bytes) {
    if (!ahead.isEmpty() || (isBatchFull() && connection.waitsFor() != Connection.Wait.SERVER)) {
      ahead.append(address, bytes);
    } else {
      fill(address, bytes);
    }
  }

  /** Whether {@link #refill} has something to do. */
  boolean needsRefill() {
    return !ahead.isEmpty() && !isBatchFull();
  }

  /** Moves a bounded amount of read-ahead data into the batch being filled. */
  void refill() {
    for (int i = 0; i < PIECES_AT_ONCE && needsRefill(); i++) {
      int bytes = Math.min(ahead.contiguousBytes(), PIECE_BYTES);
      append(ahead.address(), bytes);
      ahead.skip(bytes);
      decode();
    }
  }

  private void fill(long address, int bytes) {
    append(address, bytes);
    decode();
  }

  private void append(long address, int bytes) {
    RequestBatch into = filling;
    if (into == null) {
      into = mailbox.takeBatch(connection);
      filling = into;
    }
    into.receive(address, bytes);
  }

  /**
   * Decodes the buffered input. For an unauthenticated client, decodes only one command at a time.
   */
  private void decode() {
    RequestBatch in = filling;
    if (in == null || decoding == Decoding.STOPPED) {
      return;
    }
    boolean restricted = connection.restricted();
    if (restricted && inFlight != null) {
      decoding = Decoding.POSTPONED;
      return;
    }
    decoder.restricted(restricted);
    decoder.decode(in, restricted ? 1 : BATCH_COMMANDS);
    decoding = Decoding.CURRENT;
    ProtocolError error = in.error();
    if (error != null) {
      stopAt(error);
    } else if (in.count() == 0 && decoder.consumed() > 0) {
      // The decoder found only empty lines. Release this batch, and move any incomplete command to
      // a new one.
      filling = null;
      carryTail(in);
      mailbox.releaseBatch(in);
    }
  }

  private void stopAt(ProtocolError error) {
    decoding = Decoding.STOPPED;
    ahead.clear();
    if (error.isBufferLimit()) {
      LOG.warn(
          "Closing client that reached max query buffer length: addr={} sent a command that"
              + " exceeds client-query-buffer-limit",
          connection.remoteAddress());
    }
  }

  /** Moves the bytes after the last complete command to a new batch. */
  private void carryTail(RequestBatch from) {
    if (from.error() == null && decoder.consumed() < from.filled()) {
      RequestBatch next = mailbox.takeBatch(connection);
      decoder.carry(from, next);
      filling = next;
    } else {
      filling = null;
      decoder.reset();
    }
  }

  private boolean isBatchFull() {
    RequestBatch batch = filling;
    return batch != null
        && (batch.count() >= BATCH_COMMANDS
            || (batch.filled() >= BATCH_BYTES
                && (batch.count() > 0 || decoding == Decoding.POSTPONED)));
  }

  /** Whether the next batch is full, so that further input must go to the read-ahead buffer. */
  boolean isFull() {
    return !ahead.isEmpty() || isBatchFull();
  }

  /** Returns the next ready batch and marks it in flight; null if there is none. */
  @Nullable RequestBatch next() {
    RequestBatch ready = filling;
    if (inFlight != null || ready == null || (ready.count() == 0 && ready.error() == null)) {
      return null;
    }
    carryTail(ready);
    inFlight = ready;
    connection.countHandover();
    decode();
    return ready;
  }

  /** Called when the executor has finished the batch. */
  void returned(RequestBatch batch) {
    assert batch == inFlight : "a batch given back twice";
    inFlight = null;
    connection.countHandover();
    mailbox.releaseBatch(batch);
    if (decoding == Decoding.POSTPONED) {
      decode();
    }
  }

  /**
   * Whether the executor still holds a batch, or the read-ahead buffer still holds undecoded
   * requests.
   */
  boolean hasUnfinished() {
    return inFlight != null || !ahead.isEmpty();
  }

  /** Drops everything except the in-flight batch, and ignores further input. */
  void discard() {
    decoding = Decoding.STOPPED;
    ahead.clear();
    if (filling != null) {
      mailbox.releaseBatch(filling);
      filling = null;
    }
  }

  // The getters below may be called from any thread, but their results are approximate. The batch
  // that they read may at the same moment be passed to the executor, or be reused by another
  // connection.

  /** The number of bytes queued behind the in-flight batch. */
  long bytes() {
    RequestBatch batch = filling;
    return ahead.bytes() + (batch == null ? 0 : batch.filled());
  }

  long aheadBytes() {
    return ahead.bytes();
  }

  long freeBytes() {
    RequestBatch batch = filling;
    return batch == null ? 0 : Math.max(0, batch.capacity() - batch.filled());
  }

  long memoryBytes() {
    RequestBatch batch = filling;
    return ahead.bytes() + (batch == null ? 0 : batch.heldBytes());
  }
}

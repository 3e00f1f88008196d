package dev.millrace.engine.net;

import dev.millrace.engine.net.transport.Endpoint;
import dev.millrace.engine.net.transport.Link;
import dev.millrace.engine.net.transport.Spans;
import dev.millrace.engine.protocol.ReplyBuffer;
import dev.millrace.engine.protocol.RequestDecoder;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The event loop's side of one connection: reads into a batch, hands batches to the sink one at a
 * time, writes replies, and sees the end through.
 *
 * <pre>
 *   socket → filling ──(sink took it)──→ away ──(executor gave it back)──→ pool
 * </pre>
 *
 * While a batch is away, the next fills up to {@link #BATCH_BYTES} or {@link #BATCH_COMMANDS}, then
 * reading stops (L7), except behind a blocked or paused command ({@link ReadAhead}). A connection
 * that has nothing unfinished holds no buffer.
 *
 * <p>Owned by: the connection's event loop.
 */
final class Intake implements Endpoint {
  /** A batch takes in no more once it has so many bytes and a whole command. */
  static final int BATCH_BYTES = 64 * 1024;

  /** Most commands of a batch. */
  static final int BATCH_COMMANDS = 1024;

  private static final Logger LOG = LoggerFactory.getLogger(Intake.class);

  private final NetworkServer server;
  private final LoopMailbox mailbox;
  private final RequestDecoder decoder;
  private final Link link;
  private final Unsent unsent = new Unsent();
  private @Nullable Connection connection;

  private @Nullable RequestBatch filling;
  private @Nullable RequestBatch away;

  /** The batches between {@link #away} and {@link #filling}; null until first needed. */
  private @Nullable ReadAhead ahead;

  private boolean awayOffered;
  private boolean undecoded;

  private boolean refused;
  private boolean connectedTold;
  private boolean disconnectedTold;
  private boolean inputDropped;
  private boolean flushPending;
  private boolean closing;
  private long lastRequestNanos;
  private long lastReplyBytes;

  /** Closed by the server, whatever the client had sent. */
  private boolean cutOff;

  private boolean ended;

  /** Written by the loop, read by the executor when it parks the batch. */
  private volatile boolean hungUp;

  /** Reading has stopped at a full batch. Written and read as {@link #hungUp} is. */
  private volatile boolean inputFull;

  /** Written by the loop, read by whoever releases replies. */
  private volatile boolean outputPaused;

  Intake(NetworkServer server, LoopMailbox mailbox, Link link) {
    this.server = server;
    this.mailbox = mailbox;
    this.link = link;
    this.decoder = new RequestDecoder(mailbox.lookup(), server.limits());
  }

  private Connection connection() {
    return Objects.requireNonNull(connection);
  }

  /** Starts serving the client. */
  void begin() {
    connection = server.newConnection(link.socket(), mailbox, this);
    link.begin(this);
    advance();
  }

  @Override
  public void received(long address, int bytes) {
    if (inputDropped || ended) {
      return;
    }
    mailbox.countRead(bytes);
    connection().countRead(bytes);
    try {
      RequestBatch into = filling;
      if (into == null) {
        into = mailbox.takeBatch(connection());
        filling = into;
      }
      into.receive(address, bytes);
      decode();
      advance();
    } catch (RuntimeException | Error e) {
      LOG.error("Closing {} after an unexpected error", connection, e);
      closeNow();
    }
  }

  /** Decodes what is there, one command only while the client must authenticate. */
  private void decode() {
    RequestBatch in = filling;
    if (in == null || in.error() != null) {
      return;
    }
    boolean restricted = connection().restricted();
    if (restricted && away != null) {
      // The batch that is away may be the AUTH that lifts the limits.
      undecoded = true;
      return;
    }
    decoder.restricted(restricted);
    decoder.decode(in, restricted ? 1 : BATCH_COMMANDS);
    undecoded = false;
    if (in.error() != null) {
      inputDropped = true;
    } else if (in.count() == 0 && decoder.consumed() > 0) {
      // Empty lines only, and maybe the beginning of a command.
      filling = null;
      carryTail(in);
      mailbox.giveBatch(in);
    }
  }

  private static boolean isFull(@Nullable RequestBatch batch) {
    return batch != null
        && (batch.count() >= BATCH_COMMANDS
            || (batch.count() > 0 && batch.filled() >= BATCH_BYTES));
  }

  /** Moves the beginning of a command behind the whole ones to a batch of its own. */
  private void carryTail(RequestBatch from) {
    if (from.error() == null && decoder.consumed() < from.filled()) {
      RequestBatch next = mailbox.takeBatch(connection());
      decoder.carry(from, next);
      filling = next;
    } else {
      filling = null;
      decoder.reset();
    }
  }

  /** Continues after the whole commands of a batch. */
  private void beginNext(RequestBatch complete) {
    carryTail(complete);
    decode();
  }

  /** How long ago, in nanoseconds, this was last asked; asked for each batch. */
  long sinceLastRequest(long now) {
    long since = now - lastRequestNanos;
    lastRequestNanos = now;
    return since;
  }

  /** How much the executor sent it the last time. */
  long lastReplyBytes() {
    return lastReplyBytes;
  }

  /** Does whatever can be done now. May be called at any time. */
  void advance() {
    if (refused || connection == null) {
      return;
    }
    if (!connectedTold) {
      if (!server.sink().connected(connection) && !mailbox.isStopping()) {
        refuse();
        return;
      }
      connectedTold = true;
    }
    if (!deliver()) {
      return;
    }
    if (ended) {
      end();
    }
    updateReading();
  }

  /** Hands the next batch to the sink when it is its turn; false when the sink has no room. */
  private boolean deliver() {
    RequestBatch ready = filling;
    if (away == null && ahead != null && !ahead.isEmpty()) {
      if (!pauseForOutput()) {
        away = ahead.remove();
        awayOffered = false;
      }
    } else if (away == null
        && ready != null
        && (ready.count() > 0 || ready.error() != null)
        && !pauseForOutput()) {
      away = ready;
      awayOffered = false;
      beginNext(ready);
    }
    if (away != null && !awayOffered) {
      if (!mailbox.offerToSink(away)) {
        if (!mailbox.isStopping()) {
          refuse();
          return false;
        }
        mailbox.giveBatch(away);
        away = null;
      }
      awayOffered = true;
    }
    return true;
  }

  private boolean pauseForOutput() {
    long limit = server.outputPauseBytes();
    if (limit == 0 || ended) {
      return false;
    }
    outputPaused = connection().bytesOutstanding() > limit;
    // Looked at again: the last bytes may have left before the flag was seen.
    if (outputPaused && resumesAt(connection().bytesOutstanding())) {
      outputPaused = false;
    }
    return outputPaused;
  }

  /** Whether with so many bytes outstanding a connection that waits for its output goes on. */
  boolean resumesAt(long outstandingBytes) {
    return outputPaused && outstandingBytes <= server.outputPauseBytes() / 2;
  }

  private void refuse() {
    refused = true;
    mailbox.retryLater(this);
    updateReading();
  }

  /** Offers again what the sink refused; false when it refused again. */
  boolean offerAgain() {
    refused = false;
    advance();
    return !refused;
  }

  private void updateReading() {
    boolean full = isInputFull();
    if (full != inputFull) {
      inputFull = full;
    }
    if (full && connection().isParked()) {
      readAhead();
      full = isInputFull();
      inputFull = full;
    }
    // The end of a parked client must be seen. What lies before it is bounded by the socket's
    // buffer.
    boolean drains = hungUp && connection().isParked();
    link.receiving(drains || !(refused || full || outputPaused || inputDropped));
  }

  private boolean isInputFull() {
    RequestBatch next = filling;
    return away != null
        && (isFull(next) || (undecoded && next != null && next.filled() >= BATCH_BYTES));
  }

  private void readAhead() {
    if (ahead == null) {
      ahead = new ReadAhead(mailbox.readAheadBudget());
    }
    for (RequestBatch next = filling;
        next != null && isFull(next) && !inputDropped && ahead.hasRoom();
        next = filling) {
      beginNext(next);
      ahead.add(next);
    }
  }

  /** The bytes of the batches that were read ahead; may be stale. Any thread. */
  long aheadBytes() {
    ReadAhead batches = ahead;
    return batches == null ? 0 : batches.bytes();
  }

  /**
   * The batch that fills now, for figures only: another thread may see one that is the executor's
   * or another connection's by now. Any thread.
   */
  @Nullable RequestBatch fillingNow() {
    return filling;
  }

  /** The executor is done with the batch. */
  void returned(RequestBatch batch) {
    assert batch == away : "a batch given back twice";
    away = null;
    mailbox.giveBatch(batch);
    if (undecoded) {
      decode();
    }
    advance();
  }

  /** Writes replies, in order, and does what else the message says. */
  void write(ReplyBuffer first) {
    RequestBatch completed = (RequestBatch) first.completes();
    boolean closeAfter = first.closeAfter();
    lastReplyBytes = first.chainBytes();
    mailbox.countWritten(lastReplyBytes);
    if (connection().isOpen() && !closing) {
      enqueue(first);
    } else {
      first.discardChain();
    }
    if (completed != null) {
      returned(completed);
    }
    if (closeAfter) {
      closeAfterReplies();
    }
  }

  private void enqueue(ReplyBuffer first) {
    unsent.add(first);
    if (!flushPending) {
      flushPending = true;
      mailbox.needsFlush(this);
    }
  }

  void flush() {
    flushPending = false;
    // Marks with nothing before them are reached already.
    unsent.sent(0);
    link.send();
  }

  @Override
  public void unsent(Spans into) {
    unsent.list(into);
  }

  @Override
  public void sent(long bytes) {
    unsent.sent(bytes);
  }

  /** Closes once all replies have left. What else the client sent is not looked at. */
  void closeAfterReplies() {
    inputDropped = true;
    updateReading();
    if (!closing && connection().isOpen()) {
      closing = true;
      // Through the mailbox, which flushes: this may be called in the middle of a poll.
      mailbox.run(() -> afterReplies(link::close));
    }
  }

  /** Runs an action once everything written so far was sent or dropped. */
  private void afterReplies(Runnable action) {
    if (connection().isOpen()) {
      enqueue(ReplyBuffer.mark(action));
    } else {
      action.run();
    }
  }

  void closeNow() {
    inputDropped = true;
    cutOff = true;
    link.close();
    advance();
  }

  void takeSocket(CompletableFuture<TakenSocket> taken) {
    afterReplies(() -> {
      try {
        if (!connection().isOpen()) {
          throw new ClosedChannelException();
        }
        taken.complete(new TakenSocket(connection(), link.lendDescriptor()));
      } catch (IOException e) {
        taken.completeExceptionally(e);
      }
    });
  }

  /** Whether the client has finished sending, though some of its bytes may be unread. */
  boolean hasHungUp() {
    return hungUp;
  }

  boolean hasStoppedReading() {
    return inputFull;
  }

  /**
   * After the client's last byte. Many clients send and hang up without waiting for a reply, so
   * what it has sent is still executed. It may also be half-closed and reading: it then stays a
   * client, with all limits, until its replies have left.
   */
  private void end() {
    if (!disconnectedTold) {
      if (!cutOff && !connection().isParked() && (away != null || connection().isOpen())) {
        if (away == null) {
          closeAfterReplies();
        }
        return;
      }
      inputDropped = true;
      if (!server.sink().disconnected(connection()) && !mailbox.isStopping()) {
        refuse();
        return;
      }
      disconnectedTold = true;
      server.forget(connection());
    }
    while (ahead != null && !ahead.isEmpty()) {
      mailbox.giveBatch(ahead.remove());
    }
    if (filling != null) {
      mailbox.giveBatch(filling);
      filling = null;
    }
    if (away == null && connection().isOpen()) {
      // No limit applies to it any more, so it gets only what the socket takes at once.
      link.send();
      link.close();
    }
  }

  @Override
  public void hungUp() {
    hungUp = true;
    advance();
  }

  @Override
  public void inputEnded() {
    ended = true;
    hungUp();
  }

  @Override
  public void closed() {
    connection().gone();
    unsent.discard();
    inputEnded();
  }
}

package dev.millrace.engine.net;

import dev.millrace.engine.net.Connection.Wait;
import dev.millrace.engine.net.transport.Endpoint;
import dev.millrace.engine.net.transport.Link;
import dev.millrace.engine.net.transport.Spans;
import dev.millrace.engine.protocol.ReplyBuffer;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The event loop's side of one connection: decides when to read, passes request batches to the
 * {@link RequestSink}, writes replies, and handles closing.
 *
 * <p>Normally, the loop stops reading once the next batch is full (law L7). But a pipelining client
 * may send all its requests before it reads any reply. If the server stopped reading, each side
 * would wait for the other. Two rules prevent such deadlocks.
 *
 * <p>While a client is blocked or is not reading its replies ({@link Wait}), the loop keeps
 * reading, up to {@code client-query-buffer-limit}. The loop also reads and discards requests that
 * will never run.
 *
 * <p>Owned by: the connection's event loop.
 */
final class Intake implements Endpoint {
  private static final Logger LOG = LoggerFactory.getLogger(Intake.class);

  /** The last connection event reported to the {@link RequestSink}. */
  private enum Announced {
    NOTHING,
    CONNECTED,
    DISCONNECTED
  }

  /** The reason why a call of {@link #retry} is scheduled, if any. */
  private enum Retry {
    NONE,
    SINK_FULL,
    MORE_TO_DECODE
  }

  private enum Peer {
    SENDING,
    /** The peer has half-closed or disconnected, but unread bytes remain in the socket. */
    HUNG_UP,
    /** EOF was received. The peer may still be reading. */
    ENDED
  }

  /** How much input is queued behind the in-flight batch. */
  private enum Input {
    ROOM_LEFT,
    BATCH_FULL,
    OVER_LIMIT
  }

  private enum Closing {
    NO,
    AFTER_REPLIES,
    AT_ONCE,
    /** Closing immediately, because {@code client-query-buffer-limit} was exceeded. */
    FOR_INPUT_LIMIT
  }

  private final NetworkServer server;
  private final LoopMailbox mailbox;
  private final Link link;
  private final Connection connection;
  private final RequestQueue requests;
  private final Unsent unsent = new Unsent();

  /**
   * A batch that is ready for the executor, but that the {@link RequestSink} has not accepted yet.
   */
  private @Nullable RequestBatch unoffered;

  private Announced announced = Announced.NOTHING;
  private Retry retry = Retry.NONE;
  private boolean flushPending;
  private long lastRequestNanos;
  private long lastReplyBytes;

  // Written by the loop, read by the executor too.
  private volatile Peer peer = Peer.SENDING;
  private volatile Input input = Input.ROOM_LEFT;
  private volatile Closing closing = Closing.NO;

  Intake(NetworkServer server, LoopMailbox mailbox, Link link) {
    this.server = server;
    this.mailbox = mailbox;
    this.link = link;
    this.connection = server.newConnection(link.socket(), mailbox, this);
    this.requests = new RequestQueue(connection, mailbox, server.limits());
  }

  /** Starts serving the client. */
  void begin() {
    link.begin(this);
    advance();
  }

  RequestQueue requests() {
    return requests;
  }

  @Override
  public void received(long address, int bytes) {
    if (requests.ignoresInput() || peer == Peer.ENDED) {
      return;
    }
    mailbox.countRead(bytes);
    connection.countRead(bytes);
    try {
      requests.receive(address, bytes);
    } catch (RuntimeException | Error e) {
      fail(e);
    }
    advance();
  }

  private void fail(Throwable cause) {
    LOG.error("Closing {} after an unexpected error", connection, cause);
    abort(Closing.AT_ONCE);
  }

  /** Returns the nanoseconds since the previous call; called once per batch. */
  long sinceLastRequest(long now) {
    long since = now - lastRequestNanos;
    lastRequestNanos = now;
    return since;
  }

  /** The total size of the latest batch of replies for this client. */
  long lastReplyBytes() {
    return lastReplyBytes;
  }

  /**
   * Makes whatever progress is possible on this connection: reports a connect or disconnect, passes
   * the next batch to the executor, and pauses or resumes reading. Safe to call at any time.
   */
  void advance() {
    if (retry != Retry.NONE) {
      return;
    }
    if (!(announce() && deliver() && endIfDue())) {
      retry = Retry.SINK_FULL;
    } else if (requests.needsRefill()) {
      retry = Retry.MORE_TO_DECODE;
    }
    if (retry != Retry.NONE) {
      mailbox.retryLater(this);
    }
    updateReading();
  }

  /** Resumes deferred work. Returns false if the executor's queue is still full. */
  boolean retry() {
    retry = Retry.NONE;
    advance();
    return retry != Retry.SINK_FULL;
  }

  /**
   * Reports the new connection to the executor, unless already done. Returns false if the
   * executor's queue is full.
   */
  private boolean announce() {
    if (announced == Announced.NOTHING) {
      if (!server.sink().connected(connection) && !mailbox.isStopping()) {
        return false;
      }
      announced = Announced.CONNECTED;
    }
    return true;
  }

  /**
   * Passes the next batch to the executor if one is ready. Returns false if the executor's queue is
   * full.
   */
  private boolean deliver() {
    try {
      requests.refill();
      RequestBatch next = requests.next();
      if (next != null) {
        unoffered = next;
        requests.refill();
      }
    } catch (RuntimeException | Error e) {
      fail(e);
    }
    RequestBatch batch = unoffered;
    if (batch != null && !mailbox.offerToSink(batch)) {
      if (!mailbox.isStopping()) {
        return false;
      }
      requests.discard();
      requests.returned(batch);
    }
    unoffered = null;
    return true;
  }

  private void updateReading() {
    Input now = measureInput();
    if (now != input) {
      input = now;
    }
    // Read the wait state only after writing "input". Connection.waitFor, on the executor thread,
    // writes the wait state and then reads "input". So at least one of the two threads sees the
    // other's change.
    Wait wait = connection.waitsFor();
    if (now == Input.OVER_LIMIT && wait == Wait.EVENT) {
      closeForInputLimit("behind a blocked or paused command");
      return;
    }
    boolean wanted =
        switch (now) {
          case ROOM_LEFT -> true;
          case BATCH_FULL -> readsAhead(wait);
          case OVER_LIMIT -> requests.ignoresInput();
        };
    link.receiving(wanted && retry == Retry.NONE);
  }

  private Input measureInput() {
    if (requests.bytes() > server.limits().queryBufferBytes()) {
      return Input.OVER_LIMIT;
    }
    return requests.isFull() ? Input.BATCH_FULL : Input.ROOM_LEFT;
  }

  private boolean readsAhead(Wait wait) {
    if (requests.ignoresInput()) {
      return true;
    }
    // Do not buffer extra requests for an unauthenticated client. The exception is a client that
    // has hung up, because we must read its remaining data to reach the EOF.
    return wait != Wait.SERVER && (!connection.restricted() || peer != Peer.SENDING);
  }

  /**
   * Whether the event loop must be notified when the connection's {@link Wait} state changes. May
   * be called from any thread.
   */
  boolean dependsOnWait() {
    return peer != Peer.SENDING || input != Input.ROOM_LEFT;
  }

  /** May be called from any thread. */
  boolean isInputOverLimit() {
    return input == Input.OVER_LIMIT;
  }

  /** May be called from any thread. */
  boolean wasClosedForInputLimit() {
    return closing == Closing.FOR_INPUT_LIMIT;
  }

  /** Called when the executor has finished the batch. */
  void returned(RequestBatch batch) {
    try {
      requests.returned(batch);
    } catch (RuntimeException | Error e) {
      fail(e);
    }
    advance();
  }

  /**
   * Queues a chain of replies for sending. The first buffer says whether to close the connection
   * afterwards, and which request batch to release.
   */
  void write(ReplyBuffer first) {
    RequestBatch completed = (RequestBatch) first.completes();
    boolean closeAfter = first.closeAfter();
    lastReplyBytes = first.chainBytes();
    mailbox.countWritten(lastReplyBytes);
    if (connection.isOpen() && closing == Closing.NO) {
      enqueue(first);
    } else {
      first.discardChain();
    }
    if (closeAfter) {
      closeAfterReplies();
    }
    if (completed != null) {
      returned(completed);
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
    // An action queued by afterReplies() may have no replies to wait for. sent(0) runs it now.
    unsent.sent(0);
    link.send();
  }

  @Override
  public void unsent(Spans into) {
    unsent.list(into);
  }

  @Override
  public void sent(long bytes) {
    connection.countSent(bytes);
    unsent.sent(bytes);
  }

  /** Closes once all replies are sent. Remaining input is discarded. */
  void closeAfterReplies() {
    requests.discard();
    if (closing == Closing.NO) {
      closing = Closing.AFTER_REPLIES;
      // afterReplies() only queues the close; a flush must follow to carry it out. So call it from
      // a mailbox task. The loop flushes after those tasks, but not after a socket poll.
      mailbox.run(() -> {
        afterReplies(link::close);
        advance();
      });
    }
  }

  /** Runs an action once everything written so far was sent or dropped. */
  private void afterReplies(Runnable action) {
    if (connection.isOpen()) {
      enqueue(ReplyBuffer.mark(action));
    } else {
      action.run();
    }
  }

  void closeNow() {
    abort(Closing.AT_ONCE);
    advance();
  }

  /**
   * Closes the connection for exceeding {@code client-query-buffer-limit}.
   *
   * @param where a phrase for the server log, such as "behind a blocked or paused command"
   */
  void closeForInputLimit(String where) {
    if (!isAborted()) {
      LOG.warn(
          "Closing client that reached max query buffer length: addr={} has {} bytes of requests"
              + " {}, more than client-query-buffer-limit",
          connection.remoteAddress(),
          requests.bytes(),
          where);
      abort(Closing.FOR_INPUT_LIMIT);
      mailbox.run(this::advance);
    }
  }

  private void abort(Closing how) {
    if (!isAborted()) {
      closing = how;
    }
    requests.discard();
    link.close();
  }

  private boolean isAborted() {
    return closing == Closing.AT_ONCE || closing == Closing.FOR_INPUT_LIMIT;
  }

  void takeSocket(CompletableFuture<TakenSocket> taken) {
    afterReplies(() -> {
      try {
        if (!connection.isOpen()) {
          throw new ClosedChannelException();
        }
        taken.complete(new TakenSocket(connection, link.duplicateDescriptor()));
      } catch (ClosedChannelException e) {
        taken.completeExceptionally(e);
      } catch (IOException e) {
        LOG.warn(
            "Closing client, because files cannot be sent to addr={}: {}",
            connection.remoteAddress(),
            e.getMessage());
        connection.close();
        taken.completeExceptionally(e);
      }
    });
  }

  /**
   * Handles EOF from the client. The commands that have already arrived still run, because many
   * clients disconnect without waiting for replies. If one of them blocks or is paused, it and all
   * later ones are dropped.
   *
   * <p>The client may have closed only its sending side and still be reading. So the connection
   * stays open until the replies are sent, and all client limits still apply to it.
   *
   * @return false if the executor's queue is full
   */
  private boolean endIfDue() {
    if (peer != Peer.ENDED) {
      return true;
    }
    if (announced == Announced.CONNECTED) {
      if (!isAborted() && connection.waitsFor() != Wait.EVENT) {
        if (requests.hasUnfinished()) {
          return true;
        }
        if (connection.isOpen() && connection.bytesOutstanding() > 0) {
          closeAfterReplies();
          return true;
        }
      }
      requests.discard();
      if (!server.sink().disconnected(connection) && !mailbox.isStopping()) {
        return false;
      }
      announced = Announced.DISCONNECTED;
      server.unregister(connection);
    }
    if (!requests.hasUnfinished() && connection.isOpen()) {
      // Send as much as the socket accepts now, and drop the remaining replies. We must not keep
      // them buffered: the executor treats this client as disconnected, and no longer enforces its
      // output limit.
      link.send();
      link.close();
    }
    return true;
  }

  @Override
  public void hungUp() {
    if (peer == Peer.SENDING) {
      peer = Peer.HUNG_UP;
    }
    advance();
  }

  @Override
  public void inputEnded() {
    peer = Peer.ENDED;
    advance();
  }

  @Override
  public void closed() {
    connection.markClosed();
    unsent.discard();
    inputEnded();
  }
}

package dev.millrace.engine.net;

import dev.millrace.engine.net.transport.AcceptedSocket;
import dev.millrace.engine.protocol.ReplyBuffer;
import dev.millrace.engine.protocol.ReplySink;
import dev.millrace.engine.protocol.RequestBuffer;
import io.netty.util.NetUtil;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A client connection, as seen by the rest of the server. Each sender's output is sent in call
 * order.
 *
 * <p>Threads: any, unless a method states otherwise. The socket belongs to one event loop. Replies
 * are sent after the next {@link NetworkServer#wakeLoops}; all other operations wake the loop
 * immediately.
 */
public final class Connection implements ReplySink {
  /** The number of outstanding bytes at which {@link #isWritable} becomes false. */
  public static final long WRITABLE_BYTES = 1 << 20;

  /**
   * The reason why the executor has not yet finished this connection's current batch of requests.
   */
  public enum Wait {
    /**
     * The batch is waiting for the executor to run it, or for server-side work such as SAVE or disk
     * I/O.
     */
    SERVER,

    /**
     * The executor is waiting for the client to read its replies. The event loop must keep reading
     * requests meanwhile, because a pipelining client might read nothing until it has sent them
     * all.
     */
    READER,

    /**
     * A command is waiting for an event that may never occur, such as data for BLPOP or the end of
     * a client pause. The event loop must keep reading the socket meanwhile, to notice an EOF from
     * the client. As in Redis, an EOF cancels the waiting command and all later ones.
     */
    EVENT
  }

  private final long id;
  private final LoopMailbox mailbox;
  private final Intake intake;
  private final String remoteAddress;
  private final String localAddress;
  private final boolean unix;
  private final int descriptor;
  private final AtomicLong outstanding = new AtomicLong();
  private final AtomicInteger repliesHeld = new AtomicInteger();
  private final AtomicReference<@Nullable Waiter> waiter = new AtomicReference<>();
  private volatile boolean restricted;
  private volatile Wait wait = Wait.SERVER;
  private volatile boolean closed;
  private volatile boolean closing;
  private final AtomicLong bytesRead = new AtomicLong();
  private final AtomicLong bytesSent = new AtomicLong();

  /** How often a batch has left the event loop or returned to it; odd while one is in flight. */
  private final AtomicLong handovers = new AtomicLong();

  // Executor thread only.
  private @Nullable Object attachment;
  private long replyBytes;
  private @Nullable HeldReplies heldIn;
  private long awaitedOffset;
  private long shownOffset;
  private boolean isBehindWrite;
  private long trafficSeen = -1;
  private long handoversSeen;
  private long trafficCheckedMillis;
  private long idleSinceMillis;

  private record Waiter(long bytes, Runnable action) {}

  Connection(
      long id,
      AcceptedSocket socket,
      String unixName,
      LoopMailbox mailbox,
      Intake intake,
      boolean restricted) {
    this.id = id;
    this.mailbox = mailbox;
    this.intake = intake;
    this.restricted = restricted;
    this.descriptor = socket.descriptor();
    this.unix = socket.local() == null;
    this.remoteAddress = text(socket.remote(), unixName);
    this.localAddress = text(socket.local(), unixName);
  }

  /** An address as CLIENT LIST prints it. */
  static String text(@Nullable InetSocketAddress address, String unixName) {
    if (address == null) {
      return unixName;
    }
    // Use Netty's NetUtil only for IPv6 addresses, because that class is slow to load.
    return address.getAddress() instanceof Inet6Address ipv6
        ? "[" + NetUtil.toAddressString(ipv6) + "]:" + address.getPort()
        : address.getAddress().getHostAddress() + ":" + address.getPort();
  }

  /** The connection's sequence number since server start, beginning at 1. */
  public long id() {
    return id;
  }

  /** The client's {@code ip:port}, an IPv6 address in brackets. */
  public String remoteAddress() {
    return remoteAddress;
  }

  /** The {@code ip:port} the client connected to. */
  public String localAddress() {
    return localAddress;
  }

  /** The file descriptor; -1 if the transport does not expose it. */
  public int descriptor() {
    return descriptor;
  }

  /** Whether this is a Unix socket connection; both addresses are then the socket's path. */
  public boolean isUnix() {
    return unix;
  }

  /** The executor's state for this client. Executor thread. */
  public @Nullable Object attachment() {
    return attachment;
  }

  /** Sets {@link #attachment()}. Executor thread. */
  public void attachment(@Nullable Object client) {
    attachment = client;
  }

  /**
   * Sets whether the client still has to authenticate. Until it does, low limits apply to the size
   * of its requests. Its commands are also decoded one at a time, because any of them may be the
   * AUTH that lifts the limits. Call on the executor thread, before the current request batch goes
   * back to the I/O thread.
   */
  public void restricted(boolean mustAuthenticate) {
    restricted = mustAuthenticate;
  }

  /** Whether the client still has to authenticate. Any thread. */
  public boolean restricted() {
    return restricted;
  }

  /** Total bytes received; an increase shows that the peer is alive. */
  public long bytesRead() {
    return bytesRead.getOpaque();
  }

  /** Total bytes that the event loop has written to the socket. */
  long bytesSent() {
    return bytesSent.getOpaque();
  }

  /** Bytes of the replies passed to {@link #send} so far. Executor thread. */
  public long replyBytes() {
    return replyBytes;
  }

  /**
   * The size of the output that {@link #send} and {@link #write} have queued and that is still
   * waiting for the socket. A partly written buffer counts with its full size.
   */
  public long bytesOutstanding() {
    return outstanding.get();
  }

  /** Bytes received but not yet passed to the executor; may be stale. */
  public long inputBytes() {
    return intake.requests().bytes();
  }

  /** Free space in the current input buffer; may be stale. */
  public long inputFreeBytes() {
    return intake.requests().freeBytes();
  }

  /**
   * The memory used to buffer input that has not been passed to the executor yet. The value may be
   * stale.
   */
  public long inputMemoryBytes() {
    return intake.requests().memoryBytes();
  }

  /**
   * Whether requests may be piling up because the client is blocked or is not reading its replies.
   * After the client resumes, this stays true until those requests have been consumed. The result
   * may be stale.
   */
  public boolean isReadingAhead() {
    return wait != Wait.SERVER || intake.requests().aheadBytes() > 0;
  }

  /** Whether {@link #inputBytes} exceed {@code client-query-buffer-limit}. */
  public boolean isInputOverLimit() {
    return intake.isInputOverLimit();
  }

  /** Whether the connection was closed because its queued requests exceeded the input limit. */
  public boolean wasClosedForInputLimit() {
    return intake.wasClosedForInputLimit();
  }

  /**
   * Returns how long no bytes and no batch have moved; 0 if some did since the previous call.
   * Traffic is noticed only when this method is called, so the result may be too high by up to the
   * interval between calls. Executor thread only.
   */
  public long idleMillis(long nowMillis) {
    handoversSeen = handovers.getOpaque();
    long traffic = bytesRead.getOpaque() + bytesSent.getOpaque() + handoversSeen;
    boolean moved = traffic != trafficSeen;
    if (moved) {
      idleSinceMillis = trafficSeen < 0 ? nowMillis : trafficCheckedMillis;
      trafficSeen = traffic;
    }
    trafficCheckedMillis = nowMillis;
    return moved ? 0 : nowMillis - idleSinceMillis;
  }

  /**
   * Whether, at the last call of {@link #idleMillis}, the event loop was waiting for the executor
   * to finish a batch. Executor thread only.
   */
  public boolean hadBatchInFlight() {
    return handoversSeen % 2 == 1;
  }

  /**
   * Adds replies that are being held back to {@link #bytesOutstanding}. Pass a negative value to
   * subtract them.
   */
  public void addHeldBytes(long bytes) {
    outstanding.addAndGet(bytes);
  }

  /** Whether outstanding output is low enough to write more. */
  public boolean isWritable() {
    return isBelow(WRITABLE_BYTES);
  }

  /** Whether fewer than {@code bytes} are outstanding. */
  public boolean isBelow(long bytes) {
    return outstanding.get() < bytes;
  }

  /** True once {@link #close} was called. */
  public boolean isClosing() {
    return closing;
  }

  /** False once the socket is closed. */
  public boolean isOpen() {
    return !closed;
  }

  /**
   * Runs an action once, as soon as the unsent output is at most {@code bytes} or the connection is
   * closed. If that is already so, the action runs immediately. Otherwise it runs later, on the
   * event loop. Only one action may be pending.
   */
  public void whenBelow(long bytes, Runnable action) {
    Waiter mine = new Waiter(bytes, action);
    if (!waiter.compareAndSet(null, mine)) {
      throw new IllegalStateException("somebody waits for connection " + id + " already");
    }
    runWaiter();
  }

  private void runWaiter() {
    Waiter waiting = waiter.get();
    if (waiting != null
        && (closed || outstanding.get() <= waiting.bytes)
        && waiter.compareAndSet(waiting, null)) {
      waiting.action.run();
    }
  }

  /**
   * {@inheritDoc} The data is sent at the next {@link NetworkServer#wakeLoops}, which the executor
   * calls after each burst of commands. Executor thread only.
   */
  @Override
  public void send(
      @Nullable ReplyBuffer first, @Nullable RequestBuffer completes, boolean closeAfter) {
    if (completes != null) {
      waitFor(Wait.SERVER);
    }
    boolean followsWrite = awaitedOffset > 0 || hasHeldWrite();
    long awaited = Math.max(awaitedOffset, shownOffset);
    awaitedOffset = 0;
    shownOffset = 0;
    boolean isHeld = awaited > 0 || hasHeldReplies();
    // The end of a batch or of the connection waits too, even if there is no reply to send.
    ReplyBuffer reply =
        first == null && isHeld && (completes != null || closeAfter)
            ? ReplyBuffer.mark(() -> {})
            : first;
    if (reply != null) {
      outstanding.addAndGet(reply.chainMemoryBytes());
      replyBytes += reply.chainBytes();
      reply.addressTo(this, completes, closeAfter);
      if (isHeld) {
        hold(reply, awaited, followsWrite);
      } else {
        mailbox.offer(reply);
      }
      return;
    }
    if (completes != null) {
      mailbox.offer(completes);
    }
    if (closeAfter) {
      mailbox.offer((Runnable) intake::closeAfterReplies);
    }
  }

  private void hold(ReplyBuffer reply, long offset, boolean followsWrite) {
    HeldReplies queues = Objects.requireNonNull(heldIn);
    // A write must not overtake this connection's read, which may wait behind those of others.
    boolean followsRead = followsWrite && !isBehindWrite && hasHeldReplies();
    reply.awaitedOffset(followsRead ? Math.max(offset, queues.readsEnd()) : offset);
    repliesHeld.incrementAndGet();
    isBehindWrite = followsWrite;
    if (followsWrite) {
      queues.addWrite(reply);
    } else {
      queues.addRead(reply);
    }
  }

  /**
   * Makes the next {@link #send} wait for two replication offsets, unless they are 0. Executor
   * thread only.
   *
   * @param acknowledged the end of the write that it acknowledges
   * @param shown the end of the write that it shows
   */
  public void holdNext(HeldReplies queues, long acknowledged, long shown) {
    heldIn = queues;
    awaitedOffset = acknowledged;
    shownOffset = shown;
  }

  /** Whether the reply to a write is waiting, or replies behind one. Executor thread only. */
  public boolean hasHeldWrite() {
    return isBehindWrite && hasHeldReplies();
  }

  /** Whether replies are waiting because of {@link #holdNext}. */
  public boolean hasHeldReplies() {
    return repliesHeld.get() > 0;
  }

  /** Passes a held reply to the event loop, and returns the mailbox that the caller must wake. */
  LoopMailbox sendHeld(ReplyBuffer reply) {
    mailbox.offer(reply);
    repliesHeld.decrementAndGet();
    return mailbox;
  }

  @Override
  public void released(int bytes) {
    long left = outstanding.addAndGet(-bytes);
    assert left >= 0 : "released more than was sent";
    if (waiter.get() != null) {
      runWaiter();
    }
  }

  /**
   * Sends the remaining bytes of a direct buffer without copying. {@code released} runs once,
   * normally on the event loop, after they are sent or dropped. Must not be called while the socket
   * is lent out by {@link #takeSocket}.
   */
  public void write(ByteBuffer slice, Runnable released) {
    enqueue(slice, released);
    mailbox.wake();
  }

  /** Like {@link #write}, but the bytes may wait until {@link #flush}. */
  public void enqueue(ByteBuffer slice, Runnable released) {
    outstanding.addAndGet(slice.remaining());
    ReplyBuffer bytes = ReplyBuffer.of(slice, released);
    bytes.addressTo(this, null, false);
    mailbox.offer(bytes);
  }

  /**
   * Sends the queued output. {@code offered} runs on the event loop once the socket has taken as
   * much of it as fits, so it never waits for the peer.
   */
  public void flush(Runnable offered) {
    mailbox.runAfterSends(offered);
  }

  /**
   * Records what the current request batch is waiting for. The value is reset when the executor
   * returns the batch. Executor thread only.
   */
  public void waitFor(Wait reason) {
    if (wait != reason) {
      wait = reason;
      // Notify the event loop if it needs the new value of "wait". This is safe even if the event
      // loop changes dependsOnWait() at the same moment. Each thread writes its own state before it
      // reads the other's, so at least one of them sees both changes.
      if (reason != Wait.SERVER && intake.dependsOnWait()) {
        mailbox.run(intake::advance);
      }
    }
  }

  /** The value last passed to {@link #waitFor}. */
  public Wait waitsFor() {
    return wait;
  }

  /**
   * Closes this connection because the client has exceeded {@code client-query-buffer-limit} and is
   * not reading its replies. Logs the reason.
   */
  public void closeForInputLimit() {
    closeBy(() -> intake.closeForInputLimit("behind replies that it does not read"));
  }

  /**
   * Closes immediately and drops unsent output. {@link RequestSink#disconnected} is called
   * afterwards.
   */
  public void close() {
    closeBy(intake::closeNow);
  }

  private void closeBy(Runnable action) {
    mailbox.offer(action);
    // Only now, or a held reply could reach the event loop ahead of the close, and be sent.
    closing = true;
    mailbox.wake();
  }

  /**
   * Gives the caller exclusive write access to the socket, until {@link TakenSocket#close}. The
   * event loop keeps receiving. The future completes once all earlier output is sent, or fails if
   * the connection closes first. If the process has no file descriptor left, the connection is
   * closed.
   */
  public CompletableFuture<TakenSocket> takeSocket() {
    CompletableFuture<TakenSocket> taken = new CompletableFuture<>();
    mailbox.run(() -> intake.takeSocket(taken));
    return taken;
  }

  Intake intake() {
    return intake;
  }

  void countRead(int bytes) {
    // Only the event loop writes this counter.
    bytesRead.setOpaque(bytesRead.getPlain() + bytes);
  }

  void countSent(long bytes) {
    bytesSent.setOpaque(bytesSent.getPlain() + bytes);
  }

  void countHandover() {
    handovers.setOpaque(handovers.getPlain() + 1);
  }

  void markClosed() {
    closed = true;
    runWaiter();
  }

  @Override
  public String toString() {
    return "connection " + id + " of " + remoteAddress;
  }
}

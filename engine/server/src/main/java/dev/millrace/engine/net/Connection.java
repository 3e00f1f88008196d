package dev.millrace.engine.net;

import dev.millrace.engine.net.transport.AcceptedSocket;
import dev.millrace.engine.protocol.ReplyBuffer;
import dev.millrace.engine.protocol.ReplySink;
import dev.millrace.engine.protocol.RequestBuffer;
import io.netty.util.NetUtil;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * One client's connection as the rest of the server sees it. What is sent leaves in the order it
 * was given, each sender's calls counting as one order.
 *
 * <p>Threads: any, but for what a method says. The socket itself belongs to one event loop, which
 * does what is asked here after {@link NetworkServer#wakeLoops} (replies) or at once (all else).
 */
public final class Connection implements ReplySink {
  /** {@link #isWritable} turns false above so many bytes outstanding. */
  public static final long WRITABLE_BYTES = 1 << 20;

  /** What the batch that is with the executor waits for. */
  public enum Wait {
    /** Its turn, or work that the server finishes by itself: SAVE, a write that awaits the disk. */
    SERVER,

    /** The client has to read its replies first, and may not do so before it has sent all. */
    READER,

    /**
     * Something that may never happen: a blocking command's element, the end of a pause. As in
     * Redis, the end of the client's input cancels the command and all behind it. TCP delivers that
     * end only after the data.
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
  private final AtomicReference<@Nullable Waiter> waiter = new AtomicReference<>();
  private volatile boolean restricted;
  private volatile Wait wait = Wait.SERVER;
  private volatile boolean gone;
  private volatile boolean closing;
  private final AtomicLong bytesRead = new AtomicLong();
  private final AtomicLong bytesSent = new AtomicLong();

  // The executor's.
  private @Nullable Object attachment;
  private long replyBytes;
  private long trafficSeen = -1;
  private long trafficCheckedMillis;
  private long quietSinceMillis;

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
    // Netty's class takes long to load, and only IPv6 needs it.
    return address.getAddress() instanceof Inet6Address ipv6
        ? "[" + NetUtil.toAddressString(ipv6) + "]:" + address.getPort()
        : address.getAddress().getHostAddress() + ":" + address.getPort();
  }

  /** Number of this connection since the server started, from 1. */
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

  /** The number of its file descriptor; -1 where the transport does not tell. */
  public int descriptor() {
    return descriptor;
  }

  /** True when it came through a socket in the file system; both its addresses name that. */
  public boolean isUnix() {
    return unix;
  }

  /** Whatever the executor keeps for this client. Executor thread. */
  public @Nullable Object attachment() {
    return attachment;
  }

  /** Sets {@link #attachment()}. Executor thread. */
  public void attachment(@Nullable Object client) {
    attachment = client;
  }

  /**
   * Whether the client has yet to authenticate. While it has, small limits hold and each batch is
   * one command, for the next may be allowed more. Executor thread, before it gives the batch back.
   */
  public void restricted(boolean mustAuthenticate) {
    restricted = mustAuthenticate;
  }

  /** Whether it has yet to authenticate. Any thread. */
  public boolean restricted() {
    return restricted;
  }

  /** Bytes received so far; that it grows shows that the peer lives. */
  public long bytesRead() {
    return bytesRead.getOpaque();
  }

  /** Bytes of the replies passed to {@link #send} so far. Executor thread. */
  public long replyBytes() {
    return replyBytes;
  }

  /**
   * Memory of what was sent by {@link #send} and {@link #write} and the socket has not taken yet:
   * whole buffers, as long as one byte of them waits.
   */
  public long bytesOutstanding() {
    return outstanding.get();
  }

  /** Bytes received that no batch has taken to the executor yet; a figure that may be stale. */
  public long inputBytes() {
    return intake.requests().bytes();
  }

  /** Bytes received that fit the buffer there is without its growing; may be stale. */
  public long inputFreeBytes() {
    return intake.requests().freeBytes();
  }

  /** Memory that {@link #inputBytes} count for; may be stale. */
  public long inputMemoryBytes() {
    return intake.requests().memoryBytes();
  }

  /** Whether its requests wait for a client, or have piled up during such a wait; may be stale. */
  public boolean isReadingAhead() {
    return wait != Wait.SERVER || intake.requests().aheadBytes() > 0;
  }

  /** Whether {@link #inputBytes} exceed {@code client-query-buffer-limit}. */
  public boolean isInputOverLimit() {
    return intake.isInputOverLimit();
  }

  /** Whether it was closed because too many requests waited behind another. */
  public boolean wasClosedForInputLimit() {
    return intake.wasClosedForInputLimit();
  }

  /**
   * For how long the socket has neither delivered nor taken a byte. The result may be too long by
   * the interval between calls, but is 0 if a byte has moved since the last. Executor thread.
   */
  public long quietMillis(long nowMillis) {
    long traffic = bytesRead.getOpaque() + bytesSent.getOpaque();
    boolean moved = traffic != trafficSeen;
    if (moved) {
      quietSinceMillis = trafficSeen < 0 ? nowMillis : trafficCheckedMillis;
      trafficSeen = traffic;
    }
    trafficCheckedMillis = nowMillis;
    return moved ? 0 : nowMillis - quietSinceMillis;
  }

  /** Counts bytes as outstanding that are held back before they are sent; negative: no longer. */
  public void held(long bytes) {
    outstanding.addAndGet(bytes);
  }

  /** Whether so little is outstanding that it is worth writing more. */
  public boolean isWritable() {
    return isBelow(WRITABLE_BYTES);
  }

  /** Whether less than so much is outstanding. */
  public boolean isBelow(long bytes) {
    return outstanding.get() < bytes;
  }

  /** True once {@link #close} was called. */
  public boolean isClosing() {
    return closing;
  }

  /** False once the socket is closed. */
  public boolean isOpen() {
    return !gone;
  }

  /**
   * Runs an action once, as soon as at most {@code bytes} are outstanding or the connection is
   * closed: at once, or on the event loop. One action may wait at a time.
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
        && (gone || outstanding.get() <= waiting.bytes)
        && waiter.compareAndSet(waiting, null)) {
      waiting.action.run();
    }
  }

  /**
   * {@inheritDoc} Leaves at the next {@link NetworkServer#wakeLoops}, which the executor calls at
   * the end of each burst. Executor thread.
   */
  @Override
  public void send(
      @Nullable ReplyBuffer first, @Nullable RequestBuffer completes, boolean closeAfter) {
    if (completes != null) {
      waitFor(Wait.SERVER);
    }
    if (first != null) {
      outstanding.addAndGet(first.chainMemoryBytes());
      replyBytes += first.chainBytes();
      first.addressTo(this, completes, closeAfter);
      mailbox.offer(first);
      return;
    }
    if (completes != null) {
      mailbox.offer(completes);
    }
    if (closeAfter) {
      mailbox.offer((Runnable) intake::closeAfterReplies);
    }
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
   * Sends bytes that stay where they are: a direct buffer from its position to its limit. {@code
   * released} runs once, on the event loop as a rule, when they were sent or dropped. Not after
   * {@link #takeSocket}, until that was closed.
   */
  public void write(ByteBuffer slice, Runnable released) {
    outstanding.addAndGet(slice.remaining());
    ReplyBuffer bytes = ReplyBuffer.of(slice, released);
    bytes.addressTo(this, null, false);
    mailbox.offer(bytes);
    mailbox.wake();
  }

  /** Says what the batch with the executor waits for, until it is given back. Executor thread. */
  public void waitFor(Wait what) {
    if (wait != what) {
      wait = what;
      // The loop writes its state and then reads the wait; here it is the other way round.
      if (what != Wait.SERVER && intake.dependsOnWait()) {
        mailbox.run(intake::advance);
      }
    }
  }

  /** What was last passed to {@link #waitFor}. */
  public Wait waitsFor() {
    return wait;
  }

  /** Closes a client that is over its input limit and does not read, and logs why. */
  public void closeForInputLimit() {
    closing = true;
    mailbox.run(() -> intake.closeForInputLimit("behind replies that it does not read"));
  }

  /**
   * Closes at once; what the socket has not taken is dropped. {@link RequestSink#disconnected}
   * follows.
   */
  public void close() {
    closing = true;
    mailbox.run(intake::closeNow);
  }

  /**
   * Lends the socket's sending side: completes once everything sent before has left, or fails when
   * the connection ends before. Until {@link TakenSocket#close} nobody else may send; receiving
   * goes on.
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
    // One writer, the loop.
    bytesRead.setOpaque(bytesRead.getPlain() + bytes);
  }

  void countSent(long bytes) {
    bytesSent.setOpaque(bytesSent.getPlain() + bytes);
  }

  void gone() {
    gone = true;
    runWaiter();
  }

  @Override
  public String toString() {
    return "connection " + id + " of " + remoteAddress;
  }
}

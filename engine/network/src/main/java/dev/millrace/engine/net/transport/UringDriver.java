package dev.millrace.engine.net.transport;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Objects;

/**
 * The io_uring transport. One system call submits the sends of many sockets and collects their
 * incoming data. {@link UringLink} manages the operations of one socket.
 *
 * <p>Owned by: its event loop.
 */
final class UringDriver extends NativeDriver<UringLink> {
  static final int CQE_F_MORE = 1 << 1;

  private static final int OP_POLL_ADD = 6;
  private static final int OP_TIMEOUT = 11;
  private static final int OP_ASYNC_CANCEL = 14;
  private static final int POLL_ADD_MULTI = 1;
  private static final int CQE_F_BUFFER = 1;
  private static final int CQE_BUFFER_SHIFT = 16;
  private static final int TIMESPEC_BYTES = 16;
  private static final long MILLISECOND_NANOS = 1_000_000;
  private static final Request[] REQUESTS = Request.values();

  /** The kind of an io_uring request. A socket has at most one of each kind in flight. */
  enum Request {
    RECEIVE,
    SEND,
    ROOM,
    HANG_UP,
    WAKE_UP,
    TIMER,
    CANCEL;

    @SuppressWarnings("EnumOrdinal") // the ordinal is never persisted
    int number() {
      return ordinal();
    }
  }

  /** Whether an io_uring receive request delivers data repeatedly or only once. */
  enum Receives {
    /**
     * One receive request keeps delivering data, up to a limit of {@link
     * UringLink#RECEIVE_QUOTA_BYTES}. Without a limit, data would keep arriving after we have
     * paused the client (law L7). Linux supports the limit since 6.17, so older kernels cannot use
     * this mode.
     */
    MULTISHOT,
    SINGLE
  }

  private final ProvidedBuffers buffers = new ProvidedBuffers();
  private final Region millisecond = new Region(TIMESPEC_BYTES);
  private final Ring ring;

  /**
   * The sockets that are waiting to submit their next receive, in FIFO order. A socket waits here
   * after its receive has reached its byte limit or found no free buffer.
   *
   * <p>Without this queue, a busy socket could starve the others. It would resubmit at once, so
   * io_uring would always have another completion to process. We would then never reach {@link
   * #enter}, which is the only place where the kernel checks the other sockets.
   */
  private final ArrayDeque<UringLink> receiveQueue = new ArrayDeque<>();

  private Receives receives;
  private boolean timerArmed;

  UringDriver(Receives receives) throws IOException {
    this.receives = receives;
    Memory.putLong(millisecond.address() + Long.BYTES, MILLISECOND_NANOS);
    try {
      ring = new Ring();
    } catch (IOException e) {
      freeAllButRing();
      throw e;
    }
    try {
      buffers.registerWith(ring);
    } catch (IOException e) {
      free();
      throw e;
    }
  }

  @Override
  public void start() {
    try {
      ring.enable();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    watchWakeUp();
  }

  private void watchWakeUp() {
    submitMultishotPoll(Request.WAKE_UP, wakeUp, Linux.IN);
  }

  @Override
  UringLink newLink(AcceptedSocket socket) {
    return new UringLink(this, socket);
  }

  @Override
  public boolean sendsInPoll() {
    return true;
  }

  @Override
  void pollSockets(Wait wait) {
    if (ring.hasCompletion()) {
      // Some completions are still unprocessed. Only submit; do not ask the kernel for more data.
      ring.submit();
    } else {
      enter(wait);
    }
    int receivesLeft = RECEIVES_PER_POLL;
    while (receivesLeft > 0 && ring.hasCompletion()) {
      long completion = ring.takeCompletion();
      long userData = Memory.getLong(completion + Ring.CQE_USER_DATA);
      int flags = Memory.getInt(completion + Ring.CQE_FLAGS);
      receivesLeft -= flags & CQE_F_BUFFER;
      complete(
          REQUESTS[(int) (userData >>> 32)],
          (int) userData,
          Memory.getInt(completion + Ring.CQE_RESULT),
          flags);
    }
  }

  private void enter(Wait wait) {
    // Sockets in receiveQueue may now submit their next receive. Every receive buffer is free,
    // because all completions have been processed.
    int left = RECEIVES_PER_POLL;
    while (left > 0 && !receiveQueue.isEmpty()) {
      left -= receiveQueue.remove().takeTurn();
    }
    if (wait == Wait.BRIEFLY && !timerArmed) {
      timerArmed = true;
      submitTimer();
    }
    ring.submitAndWait(wait == Wait.NEVER || !receiveQueue.isEmpty() ? 0 : 1);
  }

  private void complete(Request request, int descriptor, int result, int flags) {
    if ((flags & CQE_F_BUFFER) != 0) {
      int id = flags >>> CQE_BUFFER_SHIFT;
      try {
        link(descriptor).received(buffers.address(id), result, flags);
      } finally {
        buffers.provide(id);
      }
    } else if (request == Request.RECEIVE) {
      link(descriptor).received(0, result, flags);
    } else if (request == Request.WAKE_UP) {
      if ((flags & CQE_F_MORE) == 0) {
        watchWakeUp();
      }
    } else if (request == Request.TIMER) {
      timerArmed = false;
    } else if (request != Request.CANCEL) {
      link(descriptor).completed(request, result, flags);
    }
  }

  /**
   * Looks up the link for a completion. The link always exists, because it stays registered until
   * its last request completes.
   */
  private UringLink link(int descriptor) {
    return Objects.requireNonNull(linkOf(descriptor));
  }

  /**
   * Queues a submission entry and returns its address, so that the caller can set the remaining
   * fields.
   */
  long submit(Request request, int opcode, int descriptor) {
    return ring.submission(opcode, descriptor, userData(request, descriptor));
  }

  private static long userData(Request request, int descriptor) {
    return (long) request.number() << 32 | Integer.toUnsignedLong(descriptor);
  }

  /**
   * Cancels a request if it is still in flight. Later requests on the descriptor are unaffected.
   */
  void cancel(Request request, int descriptor) {
    long entry = submit(Request.CANCEL, OP_ASYNC_CANCEL, -1);
    Memory.putLong(entry + Ring.SQE_ADDR, userData(request, descriptor));
  }

  long submitPoll(Request request, int descriptor, int events) {
    long entry = submit(request, OP_POLL_ADD, descriptor);
    Memory.putInt(entry + Ring.SQE_OP_FLAGS, events);
    return entry;
  }

  /**
   * Queues a multishot poll. It posts a completion for every new event on the descriptor, until it
   * is cancelled.
   */
  void submitMultishotPoll(Request request, int descriptor, int events) {
    Memory.putInt(submitPoll(request, descriptor, events) + Ring.SQE_LEN, POLL_ADD_MULTI);
  }

  /** Queues a request that completes after a millisecond. */
  private void submitTimer() {
    long entry = submit(Request.TIMER, OP_TIMEOUT, -1);
    Memory.putLong(entry + Ring.SQE_ADDR, millisecond.address());
    Memory.putInt(entry + Ring.SQE_LEN, 1);
  }

  Receives receives() {
    return receives;
  }

  void multishotRefused() {
    receives = Receives.SINGLE;
  }

  void enqueue(UringLink link) {
    receiveQueue.add(link);
  }

  @Override
  void free() {
    ring.close();
    freeAllButRing();
  }

  private void freeAllButRing() {
    buffers.close();
    millisecond.close();
    super.free();
  }
}

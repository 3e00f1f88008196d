package dev.millrace.engine.net.transport;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.net.transport.UringDriver.Receives;
import dev.millrace.engine.net.transport.UringDriver.Request;

/**
 * Manages the io_uring requests of one socket.
 *
 * <p>Sends are non-blocking, so the kernel is done with the send buffer when the system call that
 * submits the send returns. To pause input, this class lets the current receive finish and does not
 * submit another.
 *
 * <p>Owned by: its event loop.
 */
final class UringLink extends NativeLink {
  /** Byte limit of one multishot receive. The last buffer may overshoot it. */
  static final int RECEIVE_QUOTA_BYTES = Driver.OVERRUN_BYTES - ProvidedBuffers.BYTES;

  /**
   * The weight of a busy socket in the limit {@link Driver#RECEIVES_PER_POLL}; other sockets weigh
   * 1. A socket is busy if its last receive reached {@link #RECEIVE_QUOTA_BYTES}. Such a socket
   * tends to fill several buffers, so the higher weight leaves enough buffers for the others.
   */
  private static final int BULK_TURN_COST = 4;

  private static final int OP_SEND = 26;
  private static final int OP_RECV = 27;
  private static final byte SQE_BUFFER_SELECT = 1 << 5;
  private static final short RECV_POLL_FIRST = 1;
  private static final short RECV_MULTISHOT = 2;
  private static final int ENOBUFS = 105;

  private final UringDriver driver;

  /** Bit mask of the kinds of io_uring request that are in flight for this socket. */
  private int inFlight;

  private Receives lastReceive = Receives.SINGLE;
  private boolean hangUpWatched;
  private boolean awaitsTurn;
  private boolean usedQuota;

  UringLink(UringDriver driver, AcceptedSocket socket) {
    super(driver, socket);
    this.driver = driver;
  }

  private static int bit(Request request) {
    return 1 << request.number();
  }

  private boolean isInFlight(Request request) {
    return (inFlight & bit(request)) != 0;
  }

  @Override
  void watch() {
    if (awaitsInput() && !awaitsTurn && !isInFlight(Request.RECEIVE)) {
      if (driver.receives() == Receives.MULTISHOT) {
        // Wait in the driver's queue, so that this socket does not overtake others that are waiting
        // to receive.
        awaitTurn();
      } else {
        submitReceive();
      }
    }
    if (awaitsWritable() && !isInFlight(Request.ROOM)) {
      inFlight |= bit(Request.ROOM);
      driver.submitPoll(Request.ROOM, descriptor, Linux.OUT);
    }
    if (!hangUpWatched) {
      hangUpWatched = true;
      inFlight |= bit(Request.HANG_UP);
      driver.submitPoll(Request.HANG_UP, descriptor, Linux.RDHUP);
    }
  }

  private void awaitTurn() {
    awaitsTurn = true;
    driver.enqueue(this);
  }

  /**
   * Submits the next receive, now that this socket has reached the front of the driver's queue.
   * Returns how much this receive counts toward {@link Driver#RECEIVES_PER_POLL}.
   */
  int takeTurn() {
    awaitsTurn = false;
    if (awaitsInput()) {
      submitReceive();
    }
    return usedQuota ? BULK_TURN_COST : 1;
  }

  private void submitReceive() {
    inFlight |= bit(Request.RECEIVE);
    lastReceive = driver.receives();
    long entry = driver.submit(Request.RECEIVE, OP_RECV, descriptor);
    Memory.putByte(entry + Ring.SQE_FLAGS, SQE_BUFFER_SELECT);
    if (lastReceive == Receives.MULTISHOT) {
      Memory.putShort(entry + Ring.SQE_IOPRIO, RECV_MULTISHOT);
      Memory.putInt(entry + Ring.SQE_OPTLEN, RECEIVE_QUOTA_BYTES);
    } else {
      Memory.putShort(entry + Ring.SQE_IOPRIO, RECV_POLL_FIRST);
    }
  }

  @Override
  void transmit(Spans ranges) {
    if (ranges.count() > 1) {
      // The output consists of several memory ranges, so send it with a direct system call instead
      // of io_uring. Such output is large, so the extra call costs little compared with copying the
      // data.
      sendReturned(driver.sendNow(descriptor, ranges));
      return;
    }
    inFlight |= bit(Request.SEND);
    long entry = driver.submit(Request.SEND, OP_SEND, descriptor);
    Memory.putLong(entry + Ring.SQE_ADDR, ranges.address(0));
    Memory.putInt(entry + Ring.SQE_LEN, ranges.length(0));
    Memory.putInt(entry + Ring.SQE_OP_FLAGS, Linux.MSG_DONTWAIT | Linux.MSG_NOSIGNAL);
  }

  /** Handles a receive completion. The CQE_F_MORE flag means that the receive is still armed. */
  void received(long address, int result, int flags) {
    if (result == -ENOBUFS) {
      awaitTurn();
    } else if (result == -Linux.EINVAL && lastReceive == Receives.MULTISHOT) {
      driver.multishotRefused();
    } else if (result > 0 || !isClosing()) {
      receiveReturned(address, result);
    }
    // Resubmit the receive only after the callback above, because the endpoint may have paused or
    // closed the link.
    if ((flags & UringDriver.CQE_F_MORE) == 0) {
      usedQuota = result > 0 && lastReceive == Receives.MULTISHOT;
      retire(Request.RECEIVE);
    } else if (isClosing()) {
      release();
    }
  }

  /** Handles the completion of any request other than a receive. */
  void completed(Request request, int result, int flags) {
    if ((flags & UringDriver.CQE_F_MORE) != 0) {
      // The peer has half-closed the socket, and a multishot poll is waiting for it to become
      // writable (see below). Ignore a bare RDHUP. Any other event ends the wait, so cancel the
      // poll. Sending resumes when the kernel reports that the poll has ended.
      if (result != Linux.RDHUP || isClosing()) {
        driver.cancel(request, descriptor);
      }
    } else if (isClosing()) {
      retire(request);
    } else if (request == Request.ROOM && result == Linux.RDHUP) {
      // We are waiting for the socket to become writable, but the peer has half-closed it. Every
      // new one-shot poll would now complete at once with RDHUP, so we would spin. Use a multishot
      // poll, which reports RDHUP once and then waits for the next event.
      driver.submitMultishotPoll(Request.ROOM, descriptor, Linux.OUT);
    } else {
      inFlight &= ~bit(request);
      switch (request) {
        case SEND -> {
          sendReturned(result);
          send();
        }
        case ROOM -> onWritable();
        default -> hangUpCompleted();
      }
    }
  }

  private void hangUpCompleted() {
    if (isInFlight(Request.RECEIVE)) {
      // Shut down the reading side to make the pending receive complete. Some kernels leave a
      // multishot receive hanging if the last data and the EOF arrive together.
      shutdown(Linux.SHUT_RD);
    }
    peerHungUp();
  }

  private void retire(Request request) {
    inFlight &= ~bit(request);
    if (isClosing()) {
      release();
    } else {
      watch();
    }
  }

  /**
   * Closes the descriptor once no request is in flight. Called on close, and again as each
   * remaining request completes.
   */
  @Override
  void release() {
    if (inFlight == 0) {
      closeDescriptor();
    } else if (!isInFlight(Request.SEND)) {
      // Shut down the socket, so that the kernel completes the receive and poll requests that are
      // still in flight.
      shutdown(Linux.SHUT_RDWR);
    }
  }
}

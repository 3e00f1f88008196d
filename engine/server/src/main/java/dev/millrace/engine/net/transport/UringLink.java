package dev.millrace.engine.net.transport;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.net.transport.UringDriver.Receives;
import dev.millrace.engine.net.transport.UringDriver.Request;

/**
 * The io_uring requests of one socket. A send never waits in the kernel, so the endpoint's memory
 * is read only during the submitting call. A pause cancels nothing: the receive is not renewed.
 *
 * <p>Owned by: its event loop.
 */
final class UringLink extends NativeLink {
  /** A multishot receive ends with the buffer that reaches this many bytes. */
  static final int RECEIVE_QUOTA_BYTES = Driver.OVERRUN_BYTES - ProvidedBuffers.BYTES;

  /**
   * The share of {@link Driver#RECEIVES_PER_POLL} charged to a link that is likely to use its full
   * quota again. This leaves buffers for other links, which would otherwise queue behind it.
   */
  private static final int BULK_TURN_COST = 4;

  private static final int OP_SEND = 26;
  private static final int OP_RECV = 27;
  private static final byte SQE_BUFFER_SELECT = 1 << 5;
  private static final short RECV_POLL_FIRST = 1;
  private static final short RECV_MULTISHOT = 2;
  private static final int ENOBUFS = 105;

  private final UringDriver driver;

  /** One bit for each request in the kernel. */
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
        // An immediate receive would drain this socket ahead of the sockets already waiting.
        awaitTurn();
      } else {
        submitReceive();
      }
    }
    if (awaitsRoom() && !isInFlight(Request.ROOM)) {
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

  /** Resubmits this link's receive; returns its cost against the poll's budget. */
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
      // With this much data, the copy costs far more than a separate system call.
      sendReturned(driver.sendNow(descriptor, ranges));
      return;
    }
    inFlight |= bit(Request.SEND);
    long entry = driver.submit(Request.SEND, OP_SEND, descriptor);
    Memory.putLong(entry + Ring.SQE_ADDR, ranges.address(0));
    Memory.putInt(entry + Ring.SQE_LEN, ranges.length(0));
    Memory.putInt(entry + Ring.SQE_OP_FLAGS, Linux.MSG_DONTWAIT | Linux.MSG_NOSIGNAL);
  }

  /** A completion of the receive; more follow if its flags say so. */
  void received(long address, int result, int flags) {
    if (result == -ENOBUFS) {
      awaitTurn();
    } else if (result == -Linux.EINVAL && lastReceive == Receives.MULTISHOT) {
      driver.multishotRefused();
    } else if (result > 0 || !isClosing()) {
      receiveReturned(address, result);
    }
    // Retire last, so that a pause or close by the endpoint is seen before the receive is
    // resubmitted.
    if ((flags & UringDriver.CQE_F_MORE) == 0) {
      usedQuota = result > 0 && lastReceive == Receives.MULTISHOT;
      retire(Request.RECEIVE);
    } else if (isClosing()) {
      release();
    }
  }

  /** The completion of a request other than the receive. */
  void completed(Request request, int result, int flags) {
    if ((flags & UringDriver.CQE_F_MORE) != 0) {
      // From the multishot poll below. Its final completion, after the cancel, signals writability.
      if (result != Linux.RDHUP || isClosing()) {
        driver.cancel(request, descriptor);
      }
    } else if (isClosing()) {
      retire(request);
    } else if (request == Request.ROOM && result == Linux.RDHUP) {
      // io_uring reports a half-closed peer to every new poll, so another plain one would spin.
      // A multishot poll reports it once, and then sleeps until the socket changes.
      driver.submitMultishotPoll(Request.ROOM, descriptor, Linux.OUT);
    } else {
      inFlight &= ~bit(request);
      switch (request) {
        case SEND -> {
          sendReturned(result);
          send();
        }
        case ROOM -> roomAppeared();
        default -> hangUpCompleted();
      }
    }
  }

  private void hangUpCompleted() {
    if (isInFlight(Request.RECEIVE)) {
      // Some kernels leave a multishot receive waiting if the last bytes and the end of the
      // connection woke it together. This wakes it again.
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

  /** Runs at the close, and again after each request that was still in flight. */
  @Override
  void release() {
    if (inFlight == 0) {
      closeDescriptor();
    } else if (!isInFlight(Request.SEND)) {
      // Completes the receive and the polls.
      shutdown(Linux.SHUT_RDWR);
    }
  }
}

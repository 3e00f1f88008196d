package dev.millrace.engine.net.transport;

import dev.millrace.backlog.SystemCall;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.io.IOException;

/**
 * The epoll transport. It is level-triggered, and makes one {@code recv} and one {@code send} call
 * per request. Servers in containers normally use it, because the default seccomp profiles forbid
 * io_uring.
 *
 * <p>Owned by: its event loop.
 */
final class EpollDriver extends NativeDriver<EpollDriver.EpollLink> {
  private static final SystemCall EPOLL_CREATE = SystemCall.returningInt("epoll_create1");
  private static final SystemCall EPOLL_CTL = SystemCall.returningInt("epoll_ctl");
  private static final SystemCall EPOLL_WAIT = SystemCall.returningInt("epoll_wait");
  private static final SystemCall RECV = SystemCall.returningLong("recv");

  private static final int ADD = 1;
  private static final int DELETE = 2;
  private static final int MODIFY = 3;
  private static final int EDGE_TRIGGERED = 1 << 31;
  private static final int BROKEN = Linux.ERR | Linux.HUP;

  /** Offset of data in struct epoll_event { uint32_t events; uint64_t data; }; packed on x86-64. */
  private static final int DATA = System.getProperty("os.arch").equals("amd64") ? 4 : 8;

  private static final int EVENT_BYTES = DATA + Long.BYTES;

  private final Region events = new Region((long) EVENT_BYTES * (RECEIVES_PER_POLL + 1));
  private final long change = events.address() + (long) EVENT_BYTES * RECEIVES_PER_POLL;
  private final Region input = new Region(RECEIVE_BYTES);
  private final int epoll = (int) EPOLL_CREATE.call(Linux.CLOEXEC);

  EpollDriver() throws IOException {
    try {
      Linux.require("epoll_create1", epoll);
      Linux.require("epoll_ctl", control(ADD, wakeUp, Linux.IN | EDGE_TRIGGERED));
    } catch (IOException e) {
      free();
      throw e;
    }
  }

  private long control(int operation, int descriptor, int interest) {
    Memory.putInt(change, interest);
    Memory.putLong(change + DATA, descriptor);
    return EPOLL_CTL.call(errno, epoll, operation, descriptor, change);
  }

  @Override
  EpollLink newLink(AcceptedSocket socket) {
    return new EpollLink(socket);
  }

  @Override
  void pollSockets(Wait wait) {
    int millis = wait == Wait.NEVER ? 0 : wait == Wait.BRIEFLY ? 1 : -1;
    long count = EPOLL_WAIT.call(errno, epoll, events.address(), RECEIVES_PER_POLL, millis);
    if (count < 0 && count != -SystemCall.EINTR) {
      throw new IllegalStateException("epoll_wait: " + SystemCall.describe(count));
    }
    for (int i = 0; i < count; i++) {
      long event = events.address() + (long) EVENT_BYTES * i;
      EpollLink link = linkOf(Memory.getInt(event + DATA));
      if (link != null) {
        link.ready(Memory.getInt(event));
      }
    }
  }

  @Override
  void free() {
    if (epoll >= 0) {
      Linux.CLOSE.call(epoll);
    }
    events.close();
    input.close();
    super.free();
  }

  /**
   * A socket served by epoll. While we need no events from the socket, we remove it from epoll. An
   * empty event mask is not enough, because epoll would still keep reporting errors.
   */
  final class EpollLink extends NativeLink {
    private int interest;

    EpollLink(AcceptedSocket socket) {
      super(EpollDriver.this, socket);
    }

    void ready(int ready) {
      if ((ready & (Linux.RDHUP | BROKEN)) != 0 && awaitsHangUp()) {
        peerHungUp();
      }
      if ((ready & (Linux.IN | BROKEN)) != 0 && awaitsInput()) {
        long address = input.address();
        receiveReturned(address, RECV.call(errno, descriptor, address, RECEIVE_BYTES, 0));
      }
      if ((ready & (Linux.OUT | BROKEN)) != 0 && awaitsWritable()) {
        onWritable();
      }
    }

    @Override
    void watch() {
      int wanted =
          (awaitsInput() ? Linux.IN : 0)
              | (awaitsHangUp() ? Linux.RDHUP : 0)
              | (awaitsWritable() ? Linux.OUT : 0);
      if (wanted != interest) {
        long result =
            control(interest == 0 ? ADD : wanted == 0 ? DELETE : MODIFY, descriptor, wanted);
        if (result < 0) {
          fail("epoll_ctl: " + SystemCall.describe(result));
        } else {
          interest = wanted;
        }
      }
    }

    @Override
    void transmit(Spans ranges) {
      sendReturned(sendNow(descriptor, ranges));
    }

    @Override
    void release() {
      // Deregister explicitly, because close() does not remove a socket from epoll while a
      // duplicate descriptor exists.
      watch();
      closeDescriptor();
    }
  }
}

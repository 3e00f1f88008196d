package dev.millrace.engine.net.transport;

import dev.millrace.backlog.SystemCall;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the io_uring and epoll drivers. It maps descriptors to links, wakes the event
 * loop through an eventfd, and implements direct sends.
 *
 * <p>Owned by: its event loop.
 *
 * @param <L> the transport's link type
 */
abstract sealed class NativeDriver<L extends NativeLink> extends Driver
    permits EpollDriver, UringDriver {
  private static final SystemCall EVENTFD = SystemCall.returningInt("eventfd");
  private static final SystemCall EVENTFD_WRITE = SystemCall.returningInt("eventfd_write");
  private static final SystemCall SEND = SystemCall.returningLong("send");
  private static final SystemCall SENDMSG = SystemCall.returningLong("sendmsg");

  // struct msghdr, followed by its array of struct iovec { void *base; size_t length; }
  private static final int MSG_IOV = 16;
  private static final int MSG_IOVLEN = 24;
  private static final int MSGHDR_BYTES = 64;
  private static final int IOVEC_BYTES = 16;

  /** Receives errno from the event loop's system calls. */
  final MemorySegment errno = SystemCall.newCallState();

  /**
   * The eventfd that wakes the event loop. It is edge-triggered and never read, which saves a
   * system call per wake-up.
   */
  final int wakeUp;

  private final MemorySegment wakeErrno = SystemCall.newCallState();
  private final Region message;
  private @Nullable NativeLink[] links = new @Nullable NativeLink[256];

  NativeDriver() throws IOException {
    wakeUp = (int) Linux.require("eventfd", EVENTFD.call(0, Linux.NONBLOCK | Linux.CLOEXEC));
    message = new Region(MSGHDR_BYTES + (long) IOVEC_BYTES * Spans.COUNT_MAX);
    Memory.putLong(message.address() + MSG_IOV, message.address() + MSGHDR_BYTES);
  }

  abstract L newLink(AcceptedSocket socket);

  @Override
  public final Link link(AcceptedSocket socket) {
    int descriptor = socket.descriptor();
    if (descriptor >= links.length) {
      links = Arrays.copyOf(links, 2 * descriptor);
    }
    L link = newLink(socket);
    links[descriptor] = link;
    return link;
  }

  @SuppressWarnings("unchecked") // every element comes from newLink(), so it is an L
  final @Nullable L linkOf(int descriptor) {
    return descriptor < links.length ? (L) links[descriptor] : null;
  }

  /** Closes the link's descriptor. All kernel requests on the descriptor must have completed. */
  final void closeDescriptor(NativeLink link) {
    links[link.descriptor] = null;
    Linux.CLOSE.call(errno, link.descriptor, 0, 0, 0);
    released(link);
  }

  /** Sends with one system call. Returns the number of bytes sent, or a negative errno. */
  final long sendNow(int descriptor, Spans ranges) {
    int count = ranges.count();
    if (count == 1) {
      return SEND.call(errno, descriptor, ranges.address(0), ranges.length(0), Linux.MSG_NOSIGNAL);
    }
    long header = message.address();
    for (int i = 0; i < count; i++) {
      long iovec = header + MSGHDR_BYTES + (long) IOVEC_BYTES * i;
      Memory.putLong(iovec, ranges.address(i));
      Memory.putLong(iovec + Long.BYTES, ranges.length(i));
    }
    Memory.putLong(header + MSG_IOVLEN, count);
    return SENDMSG.call(errno, descriptor, header, Linux.MSG_NOSIGNAL, 0);
  }

  @Override
  final void signal() {
    EVENTFD_WRITE.call(wakeErrno, wakeUp, 1, 0, 0);
  }

  @Override
  void free() {
    Linux.CLOSE.call(wakeUp);
    message.close();
  }
}

package dev.millrace.engine.net.transport;

import dev.millrace.backlog.SystemCall;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.OptionalInt;

/**
 * A link whose socket is a file descriptor.
 *
 * <p>Owned by: its event loop.
 */
abstract class NativeLink extends SocketLink {
  private static final SystemCall FCNTL = SystemCall.returningInt("fcntl");
  private static final int F_DUPFD_CLOEXEC = 1030;

  final int descriptor;
  private final NativeDriver<?> driver;
  private boolean duplicated;

  NativeLink(NativeDriver<?> driver, AcceptedSocket socket) {
    super(driver, socket);
    this.driver = driver;
    this.descriptor = socket.descriptor();
  }

  @Override
  public final OptionalInt duplicateDescriptor() throws IOException {
    if (isClosing()) {
      throw new ClosedChannelException();
    }
    duplicated = true;
    return OptionalInt.of((int) Linux.require("dup", FCNTL.call(descriptor, F_DUPFD_CLOEXEC, 0)));
  }

  /** Handles the result of a send: the byte count, or a negative errno. */
  final void sendReturned(long result) {
    if (result >= 0 || result == -SystemCall.EAGAIN || result == -SystemCall.EINTR) {
      transmitted(Math.max(0, result));
    } else {
      fail(SystemCall.describe(result));
    }
  }

  /** Handles the result of a receive into {@code address}: the byte count, or a negative errno. */
  final void receiveReturned(long address, long result) {
    if (result > 0) {
      endpoint().received(address, (int) result);
    } else if (result == 0) {
      endOfInput();
    } else if (result != -SystemCall.EAGAIN && result != -SystemCall.EINTR) {
      fail(SystemCall.describe(result));
    }
  }

  final void shutdown(int directions) {
    Linux.SHUTDOWN.call(driver.errno, descriptor, directions, 0, 0);
  }

  final void closeDescriptor() {
    if (duplicated) {
      // The descriptor was duplicated, so closing it would not end the connection. shutdown() does.
      shutdown(Linux.SHUT_RDWR);
    }
    driver.closeDescriptor(this);
  }
}

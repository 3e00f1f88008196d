package dev.millrace.engine.net.transport;

import dev.millrace.backlog.SystemCall;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Tests a native driver on a socket pair. A sandbox or seccomp filter may allow creating an
 * io_uring or epoll instance but block its use. Without this test, the server would start normally
 * and never reply.
 *
 * <p>Owned by: a dedicated thread, because a driver is bound to the thread that starts it.
 */
final class Probe implements Endpoint {
  private static final SystemCall SOCKETPAIR = SystemCall.returningInt("socketpair");
  private static final int AF_UNIX = 1;
  private static final int SOCK_STREAM = 1;

  /**
   * The probe's timeout, as a number of polls. A time limit could fail spuriously if the machine
   * stalls.
   */
  private static final int POLLS_MAX = 1000;

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final MemorySegment message = Arena.ofAuto().allocate(1);
  private int unsentBytes = 1;
  private boolean received;

  private Probe() {}

  /**
   * Tests the driver by sending one byte in each direction over a socket pair. Then closes both
   * sockets and frees the driver.
   *
   * @throws IOException if the driver does not work on this system
   */
  static void test(Driver driver) throws IOException {
    try {
      CompletableFuture.runAsync(
              () -> exercise(driver), Thread.ofPlatform().daemon().name("transport-probe")::start)
          .join();
    } catch (CompletionException e) {
      Throwable cause = e;
      while (cause.getCause() != null) {
        cause = cause.getCause();
      }
      throw new IOException(cause.getMessage(), e);
    }
  }

  private static void exercise(Driver driver) {
    try {
      driver.start();
      driver.poll(Driver.Wait.NEVER);
      MemorySegment pair = Arena.ofAuto().allocate(ValueLayout.JAVA_INT, 2);
      int type = SOCK_STREAM | Linux.NONBLOCK | Linux.CLOEXEC;
      // A sandbox may forbid creating the socket pair. In that case skip the data test, and rely on
      // the poll above.
      if (SOCKETPAIR.call(AF_UNIX, type, 0, pair.address(), 0, 0) == 0) {
        Probe first = begin(driver, pair.getAtIndex(ValueLayout.JAVA_INT, 0));
        Probe second = begin(driver, pair.getAtIndex(ValueLayout.JAVA_INT, 1));
        pollUntil(driver, () -> first.received && second.received, "it delivers no data");
        driver.closeLinks();
        pollUntil(driver, () -> !driver.hasLinks(), "it does not close sockets");
      }
    } finally {
      driver.close();
    }
  }

  private static Probe begin(Driver driver, int descriptor) {
    Probe probe = new Probe();
    Link link = driver.link(new AcceptedSocket.Native(descriptor, null, null));
    link.begin(probe);
    link.send();
    return probe;
  }

  private static void pollUntil(Driver driver, BooleanSupplier done, String failure) {
    for (int polls = 0; polls < POLLS_MAX; polls++) {
      driver.poll(Driver.Wait.NEVER);
      if (done.getAsBoolean()) {
        return;
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
    throw new IllegalStateException(failure);
  }

  @Override
  public void unsent(Spans into) {
    into.add(message.address(), unsentBytes);
  }

  @Override
  public void sent(long bytes) {
    unsentBytes -= (int) bytes;
  }

  @Override
  public void received(long address, int bytes) {
    received = true;
  }

  @Override
  public void hungUp() {}

  @Override
  public void inputEnded() {}

  @Override
  public void closed() {}
}

package dev.millrace.engine.server;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Lets an embedded server save as it would on SIGTERM, before the host application stops it.
 *
 * <p>Any thread.
 */
public final class GracefulShutdown {
  private final CountDownLatch mayStop = new CountDownLatch(1);
  private final AtomicBoolean refused = new AtomicBoolean();

  /**
   * Signals that the server may be stopped, because its final save is complete or no longer
   * possible.
   */
  public void reached() {
    mayStop.countDown();
  }

  /**
   * Requests a shutdown and waits for it. Returns at once if a shutdown has already completed.
   *
   * @param server a server that was set up to call {@link #reached} instead of exiting the process
   * @return false if the save failed and the server keeps running
   */
  public boolean prepare(Server server) throws InterruptedException {
    if (mayStop.getCount() > 0) {
      server.prepareStop(() -> {
        refused.set(true);
        mayStop.countDown();
      });
    }
    mayStop.await();
    return !refused.get();
  }
}

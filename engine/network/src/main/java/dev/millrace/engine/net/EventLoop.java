package dev.millrace.engine.net;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.net.transport.Driver;
import dev.millrace.engine.net.transport.Driver.Wait;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An I/O thread that alternates between its mailbox and its sockets.
 *
 * <p>Threads: {@link #start} and {@link #stop} are called by the thread that starts and stops the
 * network.
 */
final class EventLoop {
  private static final Logger LOG = LoggerFactory.getLogger(EventLoop.class);
  private static final long STOP_SECONDS = 5;

  /** Pause after an unexpected error, so that a recurring error does not flood the server log. */
  private static final long PAUSE_AFTER_ERROR_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Environment environment;
  final Driver driver;
  final LoopMailbox mailbox;
  private final Thread thread;
  private boolean finishing;

  EventLoop(Environment environment, String name, Driver driver, LoopMailbox mailbox) {
    this.environment = environment;
    this.driver = driver;
    this.mailbox = mailbox;
    this.thread = environment.newThread(name, this::run);
  }

  void start() {
    if (thread.getState() == Thread.State.NEW) {
      thread.start();
    }
  }

  /** Drains the mailbox, closes the sockets, and waits for the thread to exit. */
  void stop() {
    // Only the event loop thread closes the driver, so start that thread if it has never run.
    start();
    mailbox.run(() -> {
      finishing = true;
      driver.closeLinks();
    });
    if (!Threads.join(environment, thread, STOP_SECONDS)) {
      LOG.warn("Thread {} did not end within {} s", thread.getName(), STOP_SECONDS);
    }
  }

  private void run() {
    driver.start();
    boolean running = true;
    while (running) {
      try {
        running = runOnce();
      } catch (RuntimeException | Error e) {
        // Keep serving the other clients; the next iteration picks up the remaining work.
        LOG.error("Unexpected error in the event loop", e);
        environment.parkNanos(PAUSE_AFTER_ERROR_NANOS);
      }
    }
    driver.close();
    mailbox.finish();
  }

  private boolean runOnce() {
    Wait wait = mailbox.take();
    if (finishing && wait == Wait.INDEFINITELY && !driver.hasLinks()) {
      return false;
    }
    driver.poll(wait);
    return true;
  }
}

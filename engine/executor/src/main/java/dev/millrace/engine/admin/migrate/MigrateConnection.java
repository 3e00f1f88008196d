package dev.millrace.engine.admin.migrate;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.client.BlockingClient;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection to a MIGRATE target. A watchdog thread closes the connection when it has been idle
 * for {@value #IDLE_MILLIS} ms, or when the target stops reading. Socket writes have no timeout, so
 * a stalled target would otherwise keep the migrating keys locked forever.
 *
 * <p>Threads: the thread that does MIGRATE's network I/O, and the watchdog.
 */
final class MigrateConnection implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MigrateConnection.class);
  private static final long IDLE_MILLIS = 10_000;
  private static final long POLL_MILLIS = 100;

  private enum State {
    OPEN,
    CLOSED,
    TIMED_OUT
  }

  private final Environment environment;
  private final BlockingClient client;
  private final long timeoutMillis;
  private final Runnable whenClosed;
  private State state = State.OPEN;
  private long deadlineNanos;

  private MigrateConnection(
      Environment environment, BlockingClient client, long timeoutMillis, Runnable whenClosed) {
    this.environment = environment;
    this.client = client;
    this.timeoutMillis = timeoutMillis;
    this.whenClosed = whenClosed;
  }

  static MigrateConnection watched(
      Environment environment, BlockingClient client, long timeoutMillis, Runnable whenClosed) {
    MigrateConnection connection =
        new MigrateConnection(environment, client, timeoutMillis, whenClosed);
    connection.progressed();
    environment.newVirtualThread("migrate-watchdog", connection::watch).start();
    return connection;
  }

  BlockingClient client() {
    return client;
  }

  /**
   * Postpones the deadline at which this connection is closed as stalled. Call after each
   * successful read or write.
   */
  void progressed() {
    setDeadline(timeoutMillis);
  }

  void idle() {
    setDeadline(IDLE_MILLIS);
  }

  /** Reactivates an idle connection; returns false if it has been closed. */
  synchronized boolean resume() {
    progressed();
    return state == State.OPEN;
  }

  synchronized boolean hasTimedOut() {
    return state == State.TIMED_OUT;
  }

  private synchronized void setDeadline(long millis) {
    deadlineNanos = environment.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
  }

  private synchronized void watch() {
    try {
      while (state == State.OPEN && environment.nanoTime() - deadlineNanos < 0) {
        environment.waitOn(this, TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    end(State.TIMED_OUT);
  }

  @Override
  public void close() {
    end(State.CLOSED);
  }

  private synchronized void end(State last) {
    if (state != State.OPEN) {
      return;
    }
    state = last;
    whenClosed.run();
    try {
      client.close();
    } catch (IOException e) {
      LOG.debug("Error closing a MIGRATE connection: {}", e.toString());
    }
  }
}

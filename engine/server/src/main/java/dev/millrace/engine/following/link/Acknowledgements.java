package dev.millrace.engine.following.link;

import dev.millrace.backlog.Environment;

/**
 * Decides when a replica sends {@code REPLCONF ACK}: once a second, and at once when the master is
 * waiting for it.
 *
 * <p>Owned by: executor thread; {@link #sendSoon} by any, and {@link #command} and {@link
 * #awaitDue} by the sending thread.
 */
public final class Acknowledgements {
  private static final long PERIOD_MILLIS = 1000;

  private final ReplicaProgress progress;
  private final Wakeup due;

  Acknowledgements(Environment environment, ReplicaProgress progress) {
    this.progress = progress;
    this.due = new Wakeup(environment);
  }

  /** Records how far the stream has been applied. */
  public void applied(long offset) {
    if (progress.applied(offset)) {
      sendSoon();
    }
  }

  /** Records how far the stream has been fsynced; -1 without an AOF that a restart loads. */
  public void durable(long offset) {
    if (progress.durable(offset)) {
      sendSoon();
    }
  }

  /** Records whether this replica could accept writes as a master. */
  public void writable(boolean isWritable) {
    if (progress.writable(isWritable)) {
      sendSoon();
    }
  }

  /**
   * The master has requested an ACK. The next {@link #applied} sends it, because an earlier one
   * would lack the writes that came with the request. Another follows when those are on disk.
   */
  public void asked() {
    progress.asked();
  }

  void sendSoon() {
    due.signal();
  }

  String[] command() {
    return progress.ack();
  }

  void awaitDue() throws InterruptedException {
    boolean _ = due.await(PERIOD_MILLIS);
  }
}

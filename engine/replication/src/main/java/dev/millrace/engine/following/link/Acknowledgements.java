package dev.millrace.engine.following.link;

import dev.millrace.backlog.Environment;

/**
 * Decides when a replica sends {@code REPLCONF ACK}: once a second, and immediately when the master
 * is waiting for one.
 *
 * <p>Owned by: executor thread. Any thread may call {@link #sendSoon}. The thread that sends the
 * ACKs calls {@link #command} and {@link #awaitDue}.
 */
public final class Acknowledgements {
  private static final long PERIOD_MILLIS = 1000;

  private final ReplicaProgress progress;
  private final Wakeup due;

  Acknowledgements(Environment environment, ReplicaProgress progress) {
    this.progress = progress;
    this.due = new Wakeup(environment);
  }

  /** Records the replication offset applied so far. */
  public void applied(long offset) {
    if (progress.applied(offset)) {
      sendSoon();
    }
  }

  /**
   * Records the replication offset fsynced so far; -1 if there is no AOF that would survive a
   * restart.
   */
  public void durable(long offset) {
    if (progress.durable(offset)) {
      sendSoon();
    }
  }

  /** Records for how long the master's commands have been waiting for the executor. */
  public void queued(long nanos) {
    progress.queued(nanos);
  }

  /** Records the offset from which the master is to keep its AOF for this replica's fetch. */
  public void gap(long start) {
    progress.gap(start);
  }

  /** Records whether this replica could accept writes as a master. */
  public void writable(boolean isWritable) {
    if (progress.writable(isWritable)) {
      sendSoon();
    }
  }

  /**
   * Records that the master has sent REPLCONF GETACK. The ACK is sent at the next call of {@link
   * #applied}, so that its offset includes the writes that arrived together with the request. A
   * second ACK follows once those writes are fsynced.
   */
  public void onGetAck() {
    progress.requestAck();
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

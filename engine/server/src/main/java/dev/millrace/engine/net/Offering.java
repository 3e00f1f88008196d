package dev.millrace.engine.net;

import java.util.function.LongSupplier;

/**
 * Offers the batches of one event loop to the sink, and tells it of them: once for all that a look
 * at the sockets brought, and where others are likely to follow at once, for those too ({@link
 * Gathering}). Between the requests of a few quick clients it keeps both awake ({@link Polling}).
 *
 * <p>Owned by: its event loop.
 */
final class Offering {
  /**
   * Commands that are not left waiting for the loop to look at its other sockets: where the
   * executor has a processor of its own it begins early; where it has not, each beginning costs
   * both more than it gains.
   */
  private static final int COMMANDS_UNTOLD =
      Runtime.getRuntime().availableProcessors() > 2 ? 64 : 1024;

  /** The same for bytes to be copied. A client's reply is taken to be as long as its last. */
  private static final int BYTES_UNTOLD = 64 * 1024;

  /** Having heard fewer clients the loop may wait for others before it tells of them. */
  private static final int CLIENTS_FEW = 16;

  private final RequestSink sink;
  private final LongSupplier pollNanos;
  private final Gathering gathering = new Gathering();
  private final Polling polling = new Polling(System.nanoTime());

  private int commandsUntold;
  private long bytesUntold;
  private int clientsHeard;
  private long firstHeardAt;

  /**
   * Nothing is offered yet.
   *
   * @param pollNanos for how long after a request threads may poll
   */
  Offering(RequestSink sink, LongSupplier pollNanos) {
    this.sink = sink;
    this.pollNanos = pollNanos;
  }

  /** Offers a batch; false when the sink has no room. */
  boolean offer(RequestBatch batch) {
    int commands = batch.count();
    int bytes = batch.filled();
    Intake intake = batch.connection().intake();
    if (!sink.offer(batch)) {
      return false;
    }
    if (clientsHeard == 0) {
      firstHeardAt = System.nanoTime();
    }
    commandsUntold += commands;
    bytesUntold += bytes + intake.lastReplyBytes();
    clientsHeard++;
    gathering.request(intake.sinceLastRequest(firstHeardAt));
    // One that is likely to stay alone does not wait for the end of the look, a call to the system.
    if (commandsUntold >= COMMANDS_UNTOLD
        || bytesUntold >= BYTES_UNTOLD
        || (clientsHeard == 1 && gathering.isQuiet())) {
      tell();
    }
    return true;
  }

  /**
   * The loop has looked at its sockets: tells of what that brought, unless it waits for more.
   *
   * @param repliesWait whether the loop has something to do meanwhile
   */
  void looked(boolean repliesWait) {
    if (clientsHeard == 0) {
      return;
    }
    long now = System.nanoTime();
    long left = clientsHeard < CLIENTS_FEW ? gathering.pauseNanos() - (now - firstHeardAt) : 0;
    if (left <= 0) {
      endGathering(now);
    } else if (!repliesWait) {
      gathering.pause(left);
    }
  }

  /** The loop has been given replies. */
  void replied() {
    polling.replied(System.nanoTime());
  }

  /** Whether the loop must not sleep, for it has yet to tell, or polls. */
  @SuppressWarnings("ThreadPriorityCheck") // whom it waits for may need this very processor
  boolean staysAwake() {
    if (clientsHeard > 0) {
      return true;
    }
    boolean polls = polling.goesOn(System.nanoTime());
    if (polls) {
      Thread.yield();
    }
    return polls;
  }

  private void endGathering(long now) {
    gathering.looked(firstHeardAt, clientsHeard);
    clientsHeard = 0;
    long nanos = pollNanos.getAsLong();
    if (gathering.areFewAndQuick(nanos) && polling.begin(firstHeardAt, now + nanos)) {
      sink.expectMore(now + nanos);
    }
    tell();
  }

  private void tell() {
    commandsUntold = 0;
    bytesUntold = 0;
    sink.offered();
  }
}

package dev.millrace.engine.command;

import static dev.millrace.engine.command.RunState.BLOCKED;
import static dev.millrace.engine.command.RunState.DEFERRED;
import static dev.millrace.engine.command.RunState.DISCONNECTED;
import static dev.millrace.engine.command.RunState.FINISHED;
import static dev.millrace.engine.command.RunState.IDLE;
import static dev.millrace.engine.command.RunState.PAUSED;
import static dev.millrace.engine.command.RunState.RELEASED;
import static dev.millrace.engine.command.RunState.RUNNING;
import static dev.millrace.engine.command.RunState.UNBLOCKED;

import dev.millrace.engine.net.RequestBatch;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the {@link RunState} of every client, and the queues in which clients wait.
 *
 * <p>Replies carry no request ID, so a command must not start before the previous one of its client
 * has replied. Two rules ensure that. A client is only in the queue of its state. And it keeps its
 * batch until it is in no queue, so that its connection cannot submit the next one.
 *
 * <p>Each transition names the state that it starts from. A client that is in another state is
 * disconnected without further replies.
 *
 * <p>Owned by: executor thread.
 */
public final class ClientScheduler {
  private static final Logger LOG = LoggerFactory.getLogger(ClientScheduler.class);

  private final ArrayDeque<Client> deferred = new ArrayDeque<>();
  private final ArrayDeque<Client> released = new ArrayDeque<>();
  private final ArrayDeque<Client> paused = new ArrayDeque<>();

  ClientScheduler() {}

  /**
   * Gives a client its next batch, and makes it {@link RunState#RUNNING}. Returns false if the
   * client is gone, and the batch has been handed back.
   */
  public boolean start(Client client, RequestBatch batch) {
    if (!move(client, IDLE, RUNNING)) {
      client.reply().flush(batch, false);
      return false;
    }
    client.batch(batch);
    return true;
  }

  /** Puts a running client behind those that wait for their turn. */
  public void deferLast(Client client) {
    if (move(client, RUNNING, DEFERRED)) {
      deferred.addLast(client);
    }
  }

  /** Returns a client from {@link #startDeferred} to its place. */
  public void deferFirst(Client client) {
    if (move(client, RUNNING, DEFERRED)) {
      deferred.addFirst(client);
    }
  }

  public boolean hasDeferred() {
    return !deferred.isEmpty();
  }

  /** Makes the first deferred client run, and returns it; null if there is none. */
  public @Nullable Client startDeferred() {
    return startFirst(deferred, DEFERRED);
  }

  public boolean hasReleased() {
    return !released.isEmpty();
  }

  /** Makes the first released client run, and returns it; null if there is none. */
  public @Nullable Client startReleased() {
    return startFirst(released, RELEASED);
  }

  private static @Nullable Client startFirst(ArrayDeque<Client> queue, RunState state) {
    Client client = queue.poll();
    while (client != null && !move(client, state, RUNNING)) {
      client = queue.poll();
    }
    return client;
  }

  /** Makes a running client wait in the given state. Returns false if it was not running. */
  public boolean suspend(Client client, RunState wait) {
    boolean waits = move(client, RUNNING, wait);
    if (waits && wait == PAUSED) {
      paused.add(client);
    }
    return waits;
  }

  /** Ends a wait that is not a pause, before the client's next command. */
  public void release(Client client, RunState wait) {
    if (move(client, wait, RELEASED)) {
      released.add(client);
    }
  }

  /** Releases all paused clients, in the order in which they were paused. */
  void releasePaused() {
    for (Client client = paused.poll(); client != null; client = paused.poll()) {
      release(client, PAUSED);
    }
  }

  int pausedCount() {
    return paused.size();
  }

  /** Call when the blocked command has replied. */
  void unblock(Client client) {
    if (client.hasRequestsLeft()) {
      release(client, BLOCKED);
    } else {
      move(client, BLOCKED, UNBLOCKED);
    }
  }

  /** Call when a running client has nothing left to run. */
  public void finish(Client client) {
    move(client, RUNNING, FINISHED);
  }

  /** Takes the batch from a finished client, for its connection; null if it is not finished. */
  public @Nullable RequestBatch takeFinished(Client client) {
    RunState state = client.runState();
    return state == FINISHED || state == UNBLOCKED ? takeBatch(client, IDLE) : null;
  }

  /** Ends a client whose connection has closed, and hands its batch back. */
  void disconnect(Client client) {
    // The other queues drop the client in its turn, because only this one is counted.
    if (client.runState() == PAUSED) {
      paused.remove(client);
    }
    client.closeAfterReply();
    RequestBatch batch = takeBatch(client, DISCONNECTED);
    if (batch != null) {
      client.reply().flush(batch, false);
    }
  }

  private static @Nullable RequestBatch takeBatch(Client client, RunState next) {
    RequestBatch batch = client.batch();
    client.batch(null);
    client.runState(next);
    return batch;
  }

  private static boolean move(Client client, RunState from, RunState to) {
    if (client.runState() == from) {
      client.runState(to);
      return true;
    }
    if (client.runState() != DISCONNECTED) {
      closeForViolation(client, from, to);
    }
    return false;
  }

  private static void closeForViolation(Client client, RunState from, RunState to) {
    LOG.error(
        "Internal error in the state of client id={}; closing the connection",
        client.id(),
        new IllegalStateException(
            "a transition from " + from + " to " + to + " found " + client.runState()));
    client.kill();
  }
}

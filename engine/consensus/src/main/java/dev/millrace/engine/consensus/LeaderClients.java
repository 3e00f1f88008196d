package dev.millrace.engine.consensus;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Disconnects the clients that may take this node for the leader when it is not. Sentinel clients
 * ask for the leader's address only when they connect, and some then ignore {@code READONLY}.
 *
 * <p>All are disconnected when a leadership ends. But a client may be back before the voters name
 * the next leader. So a connection from that time is closed with the first command that is refused.
 *
 * <p>Owned by: executor thread.
 */
final class LeaderClients {
  /** A voter that lags may name the former leader for a moment longer. */
  private static final long LAGGING_VOTER_MILLIS = 5000;

  /** Whom the voters name as the leader. */
  enum Named {
    UNKNOWN,
    THIS_NODE,
    ANOTHER
  }

  private final Clients clients;
  private final LongSupplier clockMillis;
  private final long timeoutMillis;
  private final boolean isInCluster;
  private Named named = Named.UNKNOWN;
  private long nextSweep = Long.MAX_VALUE;

  /** Until then the voters may have sent clients here. */
  private long namedUntil = Long.MAX_VALUE;

  LeaderClients(
      Clients clients, LongSupplier clockMillis, long timeoutMillis, boolean isInCluster) {
    this.clients = clients;
    this.clockMillis = clockMillis;
    this.timeoutMillis = timeoutMillis;
    this.isInCluster = isInCluster;
  }

  /**
   * Call this regularly.
   *
   * @param isSettled whether this node can confirm that it leads, or hears from the leader
   */
  void update(Named next, boolean isSettled) {
    long now = clockMillis.getAsLong();
    if (next != Named.ANOTHER) {
      namedUntil = Long.MAX_VALUE;
    } else if (named != Named.ANOTHER) {
      namedUntil = now + (named == Named.THIS_NODE ? LAGGING_VOTER_MILLIS : 0);
    }
    named = next;
    nextSweep = isSettled ? Long.MAX_VALUE : Math.min(nextSweep, now + 2 * timeoutMillis);
    if (now >= nextSweep) {
      nextSweep = now + timeoutMillis;
      // These send nothing that could be refused. In a cluster the bus carries the messages.
      disconnect(client ->
          client.isBlocked() || (client.isSubscriber() && !isInCluster && mayBeMisled(client)));
    }
  }

  /** Whether the voters may have named this node when that client connected. */
  boolean mayBeMisled(Client client) {
    return client.createdMillis() <= namedUntil;
  }

  void disconnectBlocked() {
    disconnect(Client::isBlocked);
  }

  void disconnectAll() {
    disconnect(_ -> true);
  }

  private void disconnect(Predicate<Client> which) {
    for (Client client : List.copyOf(clients.all())) {
      if (isOrdinary(client) && which.test(client)) {
        close(client);
      }
    }
  }

  /** Neither a replica, nor an operator who waits for a takeover or a shutdown. */
  private static boolean isOrdinary(Client client) {
    Client.Blocker blocker = client.blocker();
    return client.connection() != null
        && client.replica() == null
        && !client.isReplica()
        && !client.isClosing()
        && (blocker == null || blocker.isInterruptible());
  }

  private void close(Client client) {
    if (client.isBlocked() || client.isSuspended() || client.repliesHeld() > 0) {
      client.kill();
    } else {
      // It may have acknowledgements to read.
      client.closeAfterReply();
      clients.wrote(client);
    }
  }
}

package dev.millrace.engine.consensus;

import dev.millrace.engine.command.Blocker;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Command;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Disconnects clients that may mistake this node for the leader. Sentinel clients ask for the
 * leader's address only when they connect, and some then ignore {@code READONLY}.
 *
 * <p>All clients are disconnected when this node loses leadership. A client may reconnect here
 * before the next leader is elected, though. Such a connection is closed as soon as one of its
 * commands is refused.
 *
 * <p>A follower that stops serving reads sends its clients away in the same way.
 *
 * <p>Owned by: executor thread.
 */
final class LeaderClients {
  /** How long after an election a lagging voter may still direct clients to the former leader. */
  private static final long LAGGING_VOTER_MILLIS = 5000;

  /** Which node the voters report as the leader. */
  enum ReportedLeader {
    UNKNOWN,
    THIS_NODE,
    ANOTHER
  }

  private enum Reads {
    NEVER_SERVED,
    SERVED,
    STOPPED
  }

  private final Clients clients;
  private final LongSupplier clockMillis;
  private final long timeoutMillis;
  private final boolean isInCluster;
  private ReportedLeader reportedLeader = ReportedLeader.UNKNOWN;
  private Reads reads = Reads.NEVER_SERVED;
  private long nextSweep = Long.MAX_VALUE;

  /**
   * A client that connected at or before this time may believe that this node is the leader,
   * because a voter may have told it so.
   */
  private long reportedUntil = Long.MAX_VALUE;

  LeaderClients(
      Clients clients, LongSupplier clockMillis, long timeoutMillis, boolean isInCluster) {
    this.clients = clients;
    this.clockMillis = clockMillis;
    this.timeoutMillis = timeoutMillis;
    this.isInCluster = isInCluster;
  }

  /**
   * Records which node the voters report as the leader. Call this regularly.
   *
   * <p>Also disconnects blocked clients and subscribers once this node has been without a working
   * leader for 2 × {@code consensus-timeout}.
   *
   * @param hasLeader whether this node is a confirmed leader or is in contact with the leader
   */
  void update(ReportedLeader next, boolean hasLeader) {
    long now = clockMillis.getAsLong();
    if (next != ReportedLeader.ANOTHER) {
      reportedUntil = Long.MAX_VALUE;
    } else if (reportedLeader != ReportedLeader.ANOTHER) {
      reportedUntil = now + (reportedLeader == ReportedLeader.THIS_NODE ? LAGGING_VOTER_MILLIS : 0);
    }
    reportedLeader = next;
    nextSweep = hasLeader ? Long.MAX_VALUE : Math.min(nextSweep, now + 2 * timeoutMillis);
    if (now >= nextSweep) {
      nextSweep = now + timeoutMillis;
      // Disconnect blocked clients and subscribers. They send no commands, so no error reply would
      // ever tell them to find the new leader. In a cluster, subscribers can stay because the
      // cluster bus delivers their messages.
      disconnect(client ->
          client.isBlocked() || (client.isSubscriber() && !isInCluster && mayBeMisled(client)));
    }
  }

  /**
   * Whether the client may mistake this node for the leader. That is possible if it connected while
   * the voters could still have been directing clients to this node.
   */
  boolean mayBeMisled(Client client) {
    return client.createdMillis() <= reportedUntil;
  }

  /** Records whether this node, which does not lead, serves reads. Call this regularly. */
  void updateReads(boolean areServed) {
    if (areServed) {
      reads = Reads.SERVED;
    } else if (reads == Reads.SERVED) {
      reads = Reads.STOPPED;
      // Subscribers still get their messages, and a cluster redirects its readers.
      disconnect(client -> !client.isSubscriber() && !isInCluster && !isConnecting(client));
    }
  }

  /** Such a client may be another node, about to announce a change of leader. */
  private static boolean isConnecting(Client client) {
    Command last = client.lastCommand();
    return last == null || last.name().equals("auth");
  }

  boolean hasStoppedReads() {
    return reads == Reads.STOPPED;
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

  /**
   * Whether this is a normal client: not a replica, nor an operator awaiting a takeover or
   * shutdown.
   */
  private static boolean isOrdinary(Client client) {
    Blocker blocker = client.blocker();
    return client.connection() != null
        && client.replica() == null
        && !client.isReplica()
        && !client.isClosing()
        && (blocker == null || blocker.isInterruptible());
  }

  private void close(Client client) {
    if (client.isBlocked() || client.isSuspended() || client.unsent().held() > 0) {
      client.kill();
    } else {
      // Flush pending replies before closing, because they may acknowledge writes.
      client.closeAfterReply();
      clients.wrote(client);
    }
  }
}

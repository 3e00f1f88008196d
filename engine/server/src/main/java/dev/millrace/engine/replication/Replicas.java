package dev.millrace.engine.replication;

import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.ReplicaOf;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replicas attached now, what they have acknowledged together, and those that went away.
 *
 * <p>Owned by: executor thread.
 */
public final class Replicas {
  // A replica acknowledges once a second.
  private static final long SILENT_MILLIS = 3000;

  private final AbsentReplicas absent = new AbsentReplicas();
  private final List<Replica> attached = new ArrayList<>();
  private final List<Replica> channels = new ArrayList<>();
  private boolean haveComeBefore;

  /** The replica that {@code client} is, made on its first REPLCONF or PSYNC. */
  Replica of(Client client) {
    Replica replica = (Replica) client.replica();
    if (replica == null) {
      replica = new Replica(client);
      client.replica(replica);
    }
    return replica;
  }

  /** Counts a replica from now on: it asked for the stream. */
  void attach(Replica replica) {
    attached.add(replica);
    haveComeBefore = true;
  }

  /**
   * A replica that is not attached yet asks for the stream: if it is a known one, by its address or
   * else by its position, it is no longer absent.
   *
   * @param askedId null when it has no position of its own
   */
  void returns(Replica replica, @Nullable ReplicationId askedId, long askedOffset, long nowMillis) {
    if (!replica.isServer() && askedId != null) {
      absent.unlistedReturns(askedId, askedOffset);
    }
    ReplicaOf address = replica.announced();
    if (!replica.isServer()
        || absent.forget(address)
        || at(address) != null
        || askedId == null
        || absent.forgetMoved(address, askedId, askedOffset)) {
      return;
    }
    // It may have moved before its former connection has timed out.
    for (Replica former : attached) {
      AbsentReplica position = former.position();
      if (position != null
          && position.isServer()
          && position.mayAskFor(askedId, askedOffset)
          && nowMillis - former.ackMillis() >= SILENT_MILLIS) {
        former.superseded();
        return;
      }
    }
  }

  AbsentReplicas absent() {
    return absent;
  }

  /** Where the attached servers stand that could resume. */
  List<AbsentReplica> positions() {
    List<AbsentReplica> positions = new ArrayList<>();
    for (Replica replica : attached) {
      AbsentReplica position = replica.position();
      if (position != null && position.isServer()) {
        positions.add(position);
      }
    }
    return positions;
  }

  /** Whether there has been one since the start. */
  public boolean haveComeBefore() {
    return haveComeBefore;
  }

  /** A replica's second connection has asked for a base; it is no replica of its own. */
  void attachChannel(Replica channel) {
    channels.add(channel);
  }

  /** The second connections there are. */
  List<Replica> channels() {
    return channels;
  }

  /**
   * A replica's connection is gone: it is absent, unless it has already made another.
   *
   * @param end where the stream ends
   */
  void detach(Replica replica, long end, long nowMillis) {
    AbsentReplica position = attached.remove(replica) ? replica.position() : null;
    if (position != null && !position.isServer()) {
      absent.grant(Grace.of(position, end, nowMillis));
    } else if (position != null && at(position.address()) == null) {
      absent.left(position);
      absent.grant(Grace.of(position, end, nowMillis));
    }
    channels.remove(replica);
    ReplicaSender sender = replica.sender();
    if (sender != null) {
      sender.close();
    }
  }

  /** Those that asked for the stream, oldest first. */
  public List<Replica> attached() {
    return Collections.unmodifiableList(attached);
  }

  /** The one that serves its clients there; null when none does. */
  @Nullable Replica at(ReplicaOf address) {
    for (Replica replica : attached) {
      if (replica.announced().equals(address)) {
        return replica;
      }
    }
    return null;
  }

  /** Whether any of them waits for a base to be written. */
  public boolean awaitBase() {
    return awaitBase(attached) || awaitBase(channels);
  }

  private static boolean awaitBase(List<Replica> those) {
    return those.stream().anyMatch(replica -> replica.state() == Replica.State.WAIT_BASE);
  }

  public boolean isEmpty() {
    return attached.isEmpty();
  }

  /** How many replicas have acknowledged everything up to {@code offset}. */
  public int acknowledged(long offset) {
    int count = 0;
    for (Replica replica : attached) {
      if (replica.state() == Replica.State.ONLINE && replica.ackOffset() >= offset) {
        count++;
      }
    }
    return count;
  }

  /** How many replicas have everything up to {@code offset} on their disks. */
  int durable(long offset) {
    int count = 0;
    for (Replica replica : attached) {
      if (replica.state() == Replica.State.ONLINE && replica.durableOffset() >= offset) {
        count++;
      }
    }
    return count;
  }
}

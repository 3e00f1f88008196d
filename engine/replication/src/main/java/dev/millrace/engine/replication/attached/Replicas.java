package dev.millrace.engine.replication.attached;

import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.replication.absent.AbsentReplica;
import dev.millrace.engine.replication.absent.AbsentReplicas;
import dev.millrace.engine.replication.absent.Grace;
import dev.millrace.engine.replication.absent.InheritedReplicas;
import dev.millrace.engine.replication.absent.KnownReplica;
import dev.millrace.engine.replication.absent.ReplicaList;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The attached replicas, their acknowledgements, and the absent replicas.
 *
 * <p>Owned by: executor thread.
 */
public final class Replicas {
  // A connection is presumed dead if no ACK arrives for this long. Replicas acknowledge once a
  // second.
  private static final long SILENT_MILLIS = 3000;

  // A cluster readmits a forgotten node after this time, if other nodes still know it.
  private static final long FORGOTTEN_MILLIS = 60_000;

  private final AbsentReplicas absent = new AbsentReplicas();
  private final InheritedReplicas inherited = new InheritedReplicas(absent);
  private final List<Replica> attached = new ArrayList<>();
  private final List<Replica> channels = new ArrayList<>();
  private boolean anyEverAttached;

  /** The client's replica state, created on its first REPLCONF or PSYNC. */
  public Replica of(Client client) {
    Replica replica = (Replica) client.replica();
    if (replica == null) {
      replica = new Replica(client);
      client.replica(replica);
    }
    return replica;
  }

  /** Registers a replica that has requested the stream. */
  public void attach(Replica replica) {
    attached.add(replica);
    anyEverAttached = true;
  }

  /**
   * Removes a reconnecting replica from the list of disconnected replicas. Matches by address, or
   * else by PSYNC position. Call before {@link #attach}.
   *
   * @param askedId the requested replication ID; null if the replica has no earlier position
   */
  public void reconnected(
      Replica replica, @Nullable ReplicationId askedId, long askedOffset, long nowMillis) {
    if (!replica.isServer() && askedId != null) {
      absent.unlistedReconnected(askedId, askedOffset);
    }
    ReplicaOf address = replica.announced();
    if (replica.isServer() && !absent.forget(address) && at(address) == null && askedId != null) {
      forgetMoved(askedId, askedOffset, nowMillis);
    }
  }

  /**
   * Forgets the former address of a replica that returns under a new one: an entry, or a connection
   * that has not timed out yet. Its position is the only evidence, so all stay if several match.
   *
   * <p>The {@link Grace} period continues, because the PSYNC may come from a clone.
   */
  private void forgetMoved(ReplicationId askedId, long askedOffset, long nowMillis) {
    List<ReplicaOf> listed = absent.matching(askedId, askedOffset);
    List<Replica> silent = new ArrayList<>();
    for (Replica former : attached) {
      AbsentReplica position = former.position();
      if (position != null
          && position.isServer()
          && !former.isSuperseded()
          && position.matchesPsync(askedId, askedOffset)
          && nowMillis - former.ackMillis() >= SILENT_MILLIS) {
        silent.add(former);
      }
    }
    if (listed.size() + silent.size() == 1) {
      listed.forEach(absent::unlist);
      silent.forEach(Replica::superseded);
    }
  }

  public AbsentReplicas absent() {
    return absent;
  }

  /** The other replicas of this server's master. */
  public InheritedReplicas inherited() {
    return inherited;
  }

  /** Called when this server's link to a master comes up. */
  public void linked(long nowMillis) {
    if (inherited.isOwnList()) {
      // The demotion is disconnecting these, and the new master answers for them.
      attached.forEach(each -> each.forgotten(nowMillis));
    }
    inherited.linked();
  }

  /** The {@link ReplicaList} that this server sends to its master: its connected replicas. */
  public String listForMaster(ReplicaOf self, ReplicationId id, long nowMillis) {
    Stream<KnownReplica> connected =
        positions().stream()
            .map(each -> each.afterCrash(each.sinceMillis()))
            .map(each -> new KnownReplica(KnownReplica.Status.CURRENT, each, null));
    return ReplicaList.format(self, id, connected, nowMillis);
  }

  /** See {@code ReplicaLinks.forgetNode}. */
  public void forgetNode(String address, long nowMillis) {
    Predicate<ReplicaOf> isNode = each -> each.text().equals(address);
    absent.all().stream()
        .map(AbsentReplica::address)
        .filter(isNode)
        .toList()
        .forEach(absent::forget);
    inherited.forget(isNode);
    attached.stream()
        .filter(each -> isNode.test(each.announced()))
        .forEach(each -> each.forgotten(nowMillis));
  }

  /**
   * The positions from which the attached replicas could partially resync. Excludes tools such as
   * backups.
   */
  public List<AbsentReplica> positions() {
    List<AbsentReplica> positions = new ArrayList<>();
    for (Replica replica : attached) {
      AbsentReplica position = replica.listedPosition();
      if (position != null) {
        positions.add(position);
      }
    }
    return positions;
  }

  /** Whether a replica or a backup is connected, or is in its grace period. */
  public boolean anyNeedsStream() {
    return !attached.isEmpty() || !absent.graces().isEmpty();
  }

  /** Whether any replica has attached since startup. */
  public boolean anyEverAttached() {
    return anyEverAttached;
  }

  /**
   * Registers the second connection of a replica, which carries only the RDB. That connection does
   * not count as another replica.
   */
  public void attachChannel(Replica channel) {
    channels.add(channel);
  }

  /** The current RDB connections. */
  public List<Replica> channels() {
    return channels;
  }

  /**
   * Removes a disconnected replica. Lists it as absent if it has not reconnected yet.
   *
   * @param end the current replication offset
   */
  public void detach(Replica replica, long end, long nowMillis) {
    AbsentReplica position = attached.remove(replica) ? replica.position() : null;
    boolean isForgotten = replica.ackMillis() < replica.forgottenMillis() + FORGOTTEN_MILLIS;
    if (position != null && (!position.isServer() || replica.isSuperseded() || isForgotten)) {
      absent.grant(Grace.of(position, end, nowMillis));
    } else if (position != null && at(position.address()) == null) {
      absent.add(position);
      absent.grant(Grace.of(position, end, nowMillis));
    }
    channels.remove(replica);
    ReplicaSender sender = replica.sender();
    if (sender != null) {
      sender.close();
    }
  }

  /** The attached replicas, oldest first. */
  public List<Replica> attached() {
    return Collections.unmodifiableList(attached);
  }

  /** The attached replica with this announced address; null if there is none. */
  public @Nullable Replica at(ReplicaOf address) {
    for (Replica replica : attached) {
      if (replica.announced().equals(address)) {
        return replica;
      }
    }
    return null;
  }

  /** Whether any replica is waiting for a base to be written. */
  public boolean anyAwaitsBase() {
    return anyAwaitsBase(attached) || anyAwaitsBase(channels);
  }

  private static boolean anyAwaitsBase(List<Replica> replicas) {
    return replicas.stream().anyMatch(replica -> replica.state().awaitsBase());
  }

  public boolean isEmpty() {
    return attached.isEmpty();
  }

  /** How many servers have acknowledged everything up to {@code offset}. */
  public int acknowledged(long offset) {
    int count = 0;
    for (Replica replica : attached) {
      if (replica.isCopy() && replica.ackOffset() >= offset) {
        count++;
      }
    }
    return count;
  }

  /** How many servers have fsynced everything up to {@code offset}. */
  int durable(long offset) {
    int count = 0;
    for (Replica replica : attached) {
      if (replica.isCopy() && replica.durableOffset() >= offset) {
        count++;
      }
    }
    return count;
  }
}

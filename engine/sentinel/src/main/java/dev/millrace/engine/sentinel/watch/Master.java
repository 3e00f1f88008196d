package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.statefile.StateFileWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A monitored master, with its replicas and the other Sentinels that monitor it. */
final class Master extends Server {
  private static final Logger LOG = LoggerFactory.getLogger(Master.class);

  final Settings settings;

  /** The master's replicas. The list is copy-on-write, so it may be modified during iteration. */
  final List<Replica> replicas = new CopyOnWriteArrayList<>();

  final List<Peer> peers = new CopyOnWriteArrayList<>();

  final Lineage lineage = new Lineage();

  /**
   * The epoch in which this server became the master. The configuration with the highest epoch
   * wins.
   */
  long configEpoch;

  /** Whether a quorum of Sentinels considers the master down (ODOWN). */
  boolean isObjectivelyDown;

  long objectivelyDownSince = Clock.NEVER;

  /**
   * This Sentinel's vote for the failover leader. The {@link StateFileWriter} numbers every state
   * change, and {@link #voteChange} is this vote's number. It is used to check whether the vote is
   * on disk.
   */
  Vote vote = Vote.NONE;

  long voteChange;

  /** The failover in progress, or null. */
  @Nullable Failover failover;

  /**
   * The time at which any Sentinel last started a failover of this master. The delay before the
   * next attempt begins at this time. After the delay is logged, {@link #delayLoggedFor} holds the
   * same value, which prevents a second log line.
   */
  long failoverAt = Clock.NEVER;

  long delayLoggedFor = Clock.NEVER;

  /** When a Sentinel last saw the master ready for writes; at first, when monitoring began. */
  long aliveAt;

  /** The earliest time at which a Sentinel knew this server as the master. */
  long promotedAt;

  /** When the master began loading after a restart. */
  long rebootingSince = Clock.NEVER;

  /** The master's last restart, kept only until it is known whether the data survived. */
  @Nullable Restart restart;

  /**
   * The old addresses of replicas that have moved. An address stays here for as long as the
   * master's INFO still lists it.
   */
  final List<Address> movedFrom = new ArrayList<>();

  /** The time of the last warning about too many replicas or Sentinels. */
  long limitWarnedAt = Clock.NEVER;

  private final String name;

  Master(String name, Address address, Link link, Settings settings, long now) {
    super(address, link, Role.MASTER, now);
    this.name = name;
    this.aliveAt = now;
    this.promotedAt = now;
    this.settings = settings;
  }

  String name() {
    return name;
  }

  /** Records this Sentinel's vote. Refuses a second one in an epoch, which could elect two. */
  boolean voteFor(Vote next) {
    if (next.epoch() <= vote.epoch()) {
      LOG.error("Refusing {} for {} after {}; please report it", next, name, vote);
      return false;
    }
    vote = next;
    return true;
  }

  /** The address given to clients. It switches as soon as a replica has been promoted. */
  Address currentAddress() {
    return failover != null && failover.state.hasNewMaster() ? failover.chosen().address : address;
  }

  /**
   * Polls this master and its replicas at the next tick, and reconnects to those that were lost.
   */
  void pollNow() {
    infoRequestedAt = Clock.NEVER;
    for (Replica replica : replicas) {
      replica.infoRequestedAt = Clock.NEVER;
      if (replica.link.isBroken()) {
        replica.link.triedAt = Clock.NEVER;
      }
    }
  }

  /** The replica at an address; null when there is none. */
  @Nullable Replica replicaAt(Address where) {
    for (Replica replica : replicas) {
      if (replica.address.isSameAs(where)) {
        return replica;
      }
    }
    return null;
  }

  /** Returns the peer Sentinel with this run ID, or null. */
  @Nullable Peer peer(String id) {
    for (Peer peer : peers) {
      if (peer.runId.equals(id)) {
        return peer;
      }
    }
    return null;
  }

  @Override
  Master master() {
    return this;
  }

  @Override
  String kind() {
    return Role.MASTER.label();
  }

  @Override
  Role expectedRole() {
    return Role.MASTER;
  }
}

package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.NodeFlag;

/** A node's periodic work, run ten times a second. */
final class Rounds {
  private final Settings settings;
  private final ClusterView known;
  private final DurableState durable;
  private final Heartbeats heartbeats;
  private final Roles roles;
  private final Handover handover;
  private final Candidacy candidacy;
  private final ReplicaMigration migration;

  Rounds(
      Settings settings,
      ClusterView known,
      DurableState durable,
      Heartbeats heartbeats,
      Roles roles,
      Handover handover,
      Candidacy candidacy,
      ReplicaMigration migration) {
    this.settings = settings;
    this.known = known;
    this.durable = durable;
    this.heartbeats = heartbeats;
    this.roles = roles;
    this.handover = handover;
    this.candidacy = candidacy;
    this.migration = migration;
  }

  void next() {
    updateSelf();
    heartbeats.next();
    handover.advance();
    if (known.self().master() != null) {
      roles.checkMaster();
      candidacy.advance();
      migration.check();
    }
  }

  /** Updates this node's address, flags and profile from the current settings. */
  void updateSelf() {
    Node self = known.self();
    Address announced = settings.announced();
    Address own = announced.ip().isEmpty() ? announced.withIp(self.address().ip()) : announced;
    boolean noFailover = settings.replicaNoFailover();
    if (!own.equals(self.address())
        || noFailover != self.is(NodeFlag.NO_FAILOVER)
        || !self.profile().equals(settings.profile())) {
      self.address(own);
      self.set(NodeFlag.NO_FAILOVER, noFailover);
      self.profile(settings.profile());
      durable.changed();
    }
  }
}

package dev.millrace.engine.following;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle;
import dev.millrace.engine.persistence.lifecycle.BaseRequests;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.replication.resync.ReplicaLinks;

/**
 * Tracks whether this server or its master produces the replication stream, and under which
 * replication IDs.
 *
 * <p>A replica's stream is an exact copy of its master's, with the same offsets and ID. A promoted
 * replica continues under a new ID. The old ID stays valid up to the offset of the promotion
 * (PSYNC2), so the other replicas need only a partial resync.
 *
 * <p>Owned by: executor thread.
 */
final class StreamOwnership {
  private final Environment environment;
  private final ReplicationSettings settings;
  private final ReplicationStream stream;
  private final ReplicaLinks replication;
  private final ReplicaCondition condition;
  private final Dataset dataset;
  private final Clients clients;
  private final AofLifeCycle lifeCycle;
  private final BaseRequests requests;

  StreamOwnership(
      ReplicationSettings settings,
      Storage storage,
      ReplicaLinks replication,
      ReplicaCondition condition,
      Dataset dataset,
      Clients clients) {
    this.environment = dataset.environment;
    this.settings = settings;
    this.stream = storage.store().stream();
    this.replication = replication;
    this.condition = condition;
    this.dataset = dataset;
    this.clients = clients;
    this.lifeCycle = storage.lifeCycle();
    this.requests = storage.baseRequests();
  }

  /** The current replication offset. */
  long end() {
    return stream.offset();
  }

  /** The stream's replication IDs. */
  ReplicationHistory history() {
    return replication.history();
  }

  /**
   * Disconnects our replicas, because this server is about to replicate from a new master. They
   * resync when they reconnect.
   */
  void disconnectReplicas() {
    replication.finishReplicas();
  }

  /** Switches to the replica role: from now on the stream comes from a master. */
  void becomeReplica() {
    requests.demoted();
    clients.roleChanged();

    // A transaction may write keys and then make this server a replica. Those writes can no longer
    // be propagated, because a replica's stream comes only from its master. In that case, record
    // that the dataset does not match the replication stream.
    Effects effects = dataset.effects;
    if (effects.count() > 0) {
      condition.diverged();
    }
    effects.truncate(0);
    stream.publish();
    stream.following(true);
    dataset.call.isOnReplica(true);
    dataset.keyspace.expiryMode(ExpiryMode.HIDE);
  }

  /** Switches to the master role: from now on we produce the stream, under a new replication ID. */
  void becomeMaster() {

    stream.publish();
    stream.following(false);
    dataset.call.isOnReplica(false);
    stream.forgetSelected();
    dataset.keyspace.expiryMode(ExpiryMode.DELETE);
    dataset.keyspace.skipped().accept();
    replication.promoted();
    if (!wouldKeepHistory()) {
      // Our dataset may differ from that of the old master's other replicas, so they need a full
      // sync from us. startNewHistory() below forces that by forgetting the old replication ID.
      dataset.keyspace.localWrites(false);
      // A transaction may write keys and then promote this server. Do not propagate those writes,
      // because they do not belong in the old AOF. They are not lost: a snapshot of the dataset is
      // about to replace that AOF.
      dataset.effects.truncate(0);
      startNewHistory();
    } else {
      condition.promoted(false);
      changeHistory(replication.history().fork(newId(), stream.offset()));
    }
  }

  /** Whether the dataset lacks keys or module data of types that Millrace does not support. */
  boolean lacksSkippedData() {
    return dataset.keyspace.skipped().lacksMastersData();
  }

  /** Whether other replicas could resume from this server after its promotion. */
  boolean wouldKeepHistory() {
    Keyspace keyspace = dataset.keyspace;
    return condition.matchesHistory()
        && !keyspace.skipped().isAllowed()
        && !keyspace.hasLocalWrites();
  }

  /**
   * Switches to a new replication ID and forgets all earlier ones, so every replica needs a full
   * sync. Also replaces the AOF with a snapshot of the current dataset.
   */
  void startNewHistory() {
    replication.history(ReplicationHistory.startingWith(newId()));
    replication.closeReplicas();
    condition.promoted(requests.promoted());
  }

  private ReplicationId newId() {
    return ReplicationId.random(environment.newRandom());
  }

  /** Adopts the master's current replication ID and its predecessors. */
  void adoptHistory(MasterHistory master) {
    ReplicationHistory followed = master.adoptedBy(replication.history(), stream.offset());
    if (!followed.equals(replication.history())) {
      changeHistory(followed);
    }
  }

  /**
   * Changes our replication IDs. Also disconnects our replicas, so that they learn the new IDs when
   * they resync.
   */
  private void changeHistory(ReplicationHistory changed) {
    replication.history(changed);
    lifeCycle.historyChanged(changed);
    replication.closeReplicas();
  }

  /** The position to request from a master in PSYNC. */
  MasterLink.Position psyncPosition() {
    long offset = stream.offset();
    ReplicationHistory history = replication.history();
    // If repl-sync-less skipped the full sync and has since been turned off, ask for a full sync to
    // get the missing keys.
    boolean lacking = condition.lacksKeys() && !settings.replSyncLess.value();
    return new MasterLink.Position(
        history.psyncId(offset),
        offset,
        history.isBlank(offset) || condition.isDiverged() || lacking);
  }

  /**
   * Returns our own replication ID and offset. During FAILOVER, we send them in PSYNC to the
   * replica that is to become the master.
   */
  MasterLink.Position failoverPosition() {
    return new MasterLink.Position(replication.history().id(), stream.offset(), false);
  }
}

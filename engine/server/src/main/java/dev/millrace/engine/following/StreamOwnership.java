package dev.millrace.engine.following;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.persistence.BaseRequests;
import dev.millrace.engine.persistence.LogKeeper;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.replication.Replication;

/**
 * Tracks whether this server or its master produces the replication stream, and under which
 * replication IDs.
 *
 * <p>A replica's stream is its master's, byte for byte, with the same offsets and ID; the replica
 * appends nothing of its own. A promoted replica continues under a new ID, and the old ID stays
 * valid up to that offset (PSYNC2), so the old master's other replicas can resync partially.
 *
 * <p>Owned by: executor thread.
 */
final class StreamOwnership {
  private final Environment environment;
  private final ReplicationStream stream;
  private final Replication replication;
  private final ReplicaCondition condition;
  private final Dataset dataset;
  private final Clients clients;
  private final LogKeeper keeper;
  private final BaseRequests requests;

  StreamOwnership(
      Storage storage,
      Replication replication,
      ReplicaCondition condition,
      Dataset dataset,
      Clients clients) {
    this.environment = dataset.environment;
    this.stream = storage.store().stream();
    this.replication = replication;
    this.condition = condition;
    this.dataset = dataset;
    this.clients = clients;
    this.keeper = storage.keeper();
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
   * Disconnects our replicas so that they resync, because the stream is about to come from another
   * server.
   */
  void dismissReplicas() {
    replication.closeReplicas();
  }

  /** Switches to the replica role: from now on the stream comes from a master. */
  void handOver() {
    requests.demoted();
    clients.roleChanged();

    // If demoted inside a transaction, its writes so far can no longer be propagated.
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
  void takeOver() {

    stream.publish();
    stream.following(false);
    dataset.call.isOnReplica(false);
    stream.forgetSelected();
    dataset.keyspace.expiryMode(ExpiryMode.DELETE);
    Keyspace keyspace = dataset.keyspace;
    if (!condition.matchesHistory()
        || keyspace.skipped().isAllowed()
        || keyspace.hasLocalWrites()) {
      // The dataset does not match the old history, so partial resyncs from that history must be
      // refused.
      keyspace.localWrites(false);
      // Inside a transaction, the new base includes the writes so far; they must not reach the old
      // AOF.
      dataset.effects.truncate(0);
      startNewHistory();
    } else {
      condition.promoted(false);
      rename(replication.history().fork(newId(), stream.offset()));
    }
  }

  /**
   * Starts an unrelated replication history, and replaces the AOF with a base of the current
   * dataset.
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
  void follow(ReplicationHistory masters) {
    ReplicationHistory followed = replication.history().adopt(masters, stream.offset());
    if (!followed.equals(replication.history())) {
      rename(followed);
    }
  }

  /** Changes the replication IDs, and disconnects replicas so that they resync with the new IDs. */
  private void rename(ReplicationHistory changed) {
    replication.history(changed);
    keeper.historyChanged(changed);
    replication.closeReplicas();
  }

  /**
   * The position to request from a master in PSYNC.
   *
   * @param mayLack whether the dataset may keep lacking the keys from before replication started
   */
  MasterLink.Position wanted(boolean mayLack) {
    long here = stream.offset();
    ReplicationHistory history = replication.history();
    // An incomplete dataset needs a full sync once repl-sync-less is turned off.
    boolean lacking = condition.lacksKeys() && !mayLack;
    return new MasterLink.Position(
        history.nameOfStream(here),
        here,
        history.isNothing(here) || condition.isDiverged() || condition.lacksWrite() || lacking);
  }

  /** The position for PSYNC FAILOVER to one of our replicas, using the ID that it replicates. */
  MasterLink.Position wantedOfReplica() {
    return new MasterLink.Position(replication.history().id(), stream.offset(), false);
  }
}

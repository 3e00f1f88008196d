package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.Body;
import dev.millrace.engine.promotion.ReplicaFacts;

/** The cluster state machine's interface to the server that it runs in. */
public interface Host {
  /** This server's replication offset. */
  long offset();

  /** How many replicas have acknowledged this offset of the replication stream. */
  long replicasAt(long offset);

  /** What the server knows about its own fitness for a promotion. */
  ReplicaFacts facts();

  /** Whether this replica must not be offered to clients, because it is delayed or stuck. */
  boolean isHidden();

  /** Whether this replica is connected to its current master and applies its stream. */
  boolean isLinkUp();

  /** Whether the server is configured to replicate from a master. */
  boolean isFollowing();

  /**
   * Whether consensus voters elect the master. If so, the cluster code never changes the
   * replication role itself, and a shard has one dataset even while two of its nodes own slots.
   */
  boolean isLedByVoters();

  /** Starts replicating from this master. */
  void follow(Address master);

  /** Replaces a link to the master that is still connecting, or has been silent for seconds. */
  void reconnectIfStalled();

  /** Promotes the server to master. */
  void promote();

  /** Called when an operator has removed a node, which is then no absent replica either. */
  void forgot(Address node);

  /** The number of keys on the server. */
  long keys();

  /**
   * The number of keys in a slot; 0 if they belong to another master, as during a slot import.
   * Includes deleted keys of which a failed MIGRATE may have left a copy.
   */
  long keys(int slot);

  /**
   * Called when a slot has moved to another master. The slot's local keys are kept as leftover
   * copies, and deleted once that is safe.
   */
  void drop(int slot);

  /** Immediately deletes any leftover keys of a slot, because new keys will replace them. */
  void deleteCopies(int slot);

  /** Deletes all keys. */
  void flush();

  /** Pauses or resumes all writes. */
  void holdWrites(boolean held);

  /** Called when a slot leaves this shard, to notify the subscribers of its shard channels. */
  void leftShard(int slot);

  /** Delivers a Pub/Sub message to local subscribers. */
  void deliver(Body.Message message, boolean toShard);
}

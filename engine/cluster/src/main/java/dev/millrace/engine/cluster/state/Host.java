package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.Body;
import org.jspecify.annotations.Nullable;

/** The cluster state machine's interface to the server that it runs in. */
public interface Host {
  /** This server's replication offset. */
  long offset();

  /** How many replicas have acknowledged this offset of the replication stream. */
  long replicasAt(long offset);

  /** Milliseconds since this replica last received data from its master. */
  long masterIdleMillis();

  /** The age of this replica's data in milliseconds; negative if unknown or to be ignored. */
  long ageOfData();

  /** The reason why this replica is not ready for a planned failover, or null if it is ready. */
  @Nullable String handoverObstacle();

  /**
   * Whether this replica's data is fit for a promotion: the dataset is complete and matches the
   * replication offset.
   */
  boolean mayBePromoted();

  /** Whether this replica is connected to its current master and applies its stream. */
  boolean isLinkUp();

  /** Whether the server is configured to replicate from a master. */
  boolean isFollowing();

  /** Starts replicating from this master. */
  void follow(Address master);

  /** Promotes the server to master. */
  void promote();

  /** The number of keys on the server. */
  long keys();

  /** The number of keys in a slot; 0 if they belong to another master, as during a slot import. */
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

package dev.millrace.engine.part;

import dev.millrace.engine.config.ReplicaOf;

/**
 * What consensus asks of the cluster: a shard's elected leader is the master of its slots, and the
 * other nodes are its replicas. A call does nothing if that is so already, or cannot be yet, so the
 * caller repeats it regularly.
 *
 * <p>Runs on: executor thread.
 */
public interface ShardRole {
  /** This node leads its shard. */
  void lead();

  /** This node follows the leader that serves replicas at this address. */
  void follow(ReplicaOf leader);
}

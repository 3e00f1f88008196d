package dev.millrace.engine.part;

import dev.millrace.engine.config.ReplicaOf;
import java.util.Collection;
import java.util.List;

/**
 * Lets the consensus plugin apply an election result to the cluster: the shard's leader becomes the
 * master of the shard's slots, and the other nodes become replicas. A call does nothing if the
 * change is already made or not yet possible, so the caller repeats it periodically.
 *
 * <p>Runs on: executor thread.
 */
public interface ShardRole {
  /**
   * Makes this node the master of its shard.
   *
   * @param members the addresses of the in-sync replicas, in the format of {@link ReplicaOf#text}
   */
  void lead(Collection<String> members);

  /** Makes this node a replica of the leader with the given replication address. */
  void follow(ReplicaOf leader);

  /**
   * Returns a string that identifies this node. The leader passes that string to {@link #invite}
   * and {@link #isReplica}.
   */
  String describe();

  /**
   * Called on the leader to add a follower to the Redis Cluster. Does nothing if the follower
   * already knows another cluster node.
   *
   * @param hosts the follower's host names or addresses, in order of preference
   */
  void invite(String follower, List<String> hosts);

  /**
   * Called on the leader: whether the given follower may take over the leader's hash slots. Always
   * true if the leader has no slots.
   */
  boolean isReplica(String follower);

  /**
   * The slots that clients have read on this replica since the last call, encoded as one argument.
   */
  String takeSlotsRead();

  /** Whether this node owns all of the given slots, encoded as by {@link #takeSlotsRead}. */
  boolean owns(String slots);
}

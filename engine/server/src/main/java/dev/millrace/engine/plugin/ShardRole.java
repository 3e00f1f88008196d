package dev.millrace.engine.plugin;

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
   * Called once at each election of this node, before it serves a command or appends to the stream.
   * The node takes the slots that its shard has committed.
   *
   * @param group the ID of the consensus group
   * @param forcedEpoch the epoch of the group's creation or of its last forced takeover
   */
  void elected(String group, long epoch, long forcedEpoch);

  /** Called when this node stops leading. It may also be called if the node has not led. */
  void deposed();

  /**
   * Makes this node the master of its shard, if that has committed no slots from which {@link
   * #elected} could do so. Call only while this node holds a lease.
   *
   * @param members the addresses of the in-sync replicas, in the format of {@link ReplicaOf#text}
   */
  void lead(Collection<String> members);

  /** Makes this node a replica of the leader with the given replication address. */
  void follow(ReplicaOf leader);

  /**
   * Returns a string that identifies this node. On the leader, {@link #invite} and {@link
   * #isReplica} take such a string to name a follower.
   */
  String describe();

  /**
   * Called on the leader to add a follower to the Redis Cluster, unless it already knows another
   * cluster node. If the follower is a former leader that still owns slots, the leader takes them.
   *
   * @param hosts the follower's host names or addresses, in order of preference
   */
  void invite(String follower, List<String> hosts);

  /**
   * Whether the given follower may take over this node's hash slots. Always true if this node has
   * no slots. Called on the leader.
   */
  boolean isReplica(String follower);

  /**
   * Returns the hash slots that clients have read on this replica since the last call. They are
   * encoded as one string, which can be sent as a command argument.
   */
  String takeSlotsRead();

  /** Whether this node owns all of the given slots, encoded as by {@link #takeSlotsRead}. */
  boolean owns(String slots);
}

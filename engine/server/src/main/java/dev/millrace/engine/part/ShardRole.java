package dev.millrace.engine.part;

import dev.millrace.engine.config.ReplicaOf;
import java.util.Collection;
import java.util.List;

/**
 * What consensus asks of the cluster: a shard's elected leader is the master of its slots, and the
 * other nodes are its replicas. A call does nothing if that is so already, or cannot be yet, so the
 * caller repeats it regularly.
 *
 * <p>Runs on: executor thread.
 */
public interface ShardRole {
  /**
   * This node leads its shard.
   *
   * @param members the addresses of the in-sync replicas, as {@link ReplicaOf#text} writes them
   */
  void lead(Collection<String> members);

  /** This node follows the leader that serves replicas at this address. */
  void follow(ReplicaOf leader);

  /** This node as one word, for its leader's {@link #invite} and {@link #isReplica}. */
  String describe();

  /**
   * Introduces a follower to this leader's cluster, if it knows no other node.
   *
   * @param hosts names or addresses of its machine, the best first
   */
  void invite(String follower, List<String> hosts);

  /** Whether the cluster would let a follower take this leader's slots, or there are none. */
  boolean isReplica(String follower);

  /** The slots that clients have read on this replica since the last call, as one word. */
  String takeSlotsRead();

  /** Whether this node owns all slots in a result of {@link #takeSlotsRead}. */
  boolean owns(String slots);
}

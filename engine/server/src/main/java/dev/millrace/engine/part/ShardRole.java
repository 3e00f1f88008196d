package dev.millrace.engine.part;

import dev.millrace.engine.config.ReplicaOf;
import java.util.Collection;
import java.util.List;

/**
 * The cluster operations that consensus uses to make a shard's elected leader the master of its
 * slots and the other nodes its replicas. A call does nothing if the change is already made or not
 * yet possible, so the caller repeats it periodically.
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

  /** Encodes this node as one argument for its leader's {@link #invite} and {@link #isReplica}. */
  String describe();

  /**
   * Introduces a follower to this leader's cluster, if it knows no other node.
   *
   * @param hosts names or addresses of its machine, the best first
   */
  void invite(String follower, List<String> hosts);

  /**
   * Whether the follower may take over this leader's slots; also true if the leader has no slots.
   */
  boolean isReplica(String follower);

  /**
   * The slots that clients have read on this replica since the last call, encoded as one argument.
   */
  String takeSlotsRead();

  /** Whether this node owns all slots in a result of {@link #takeSlotsRead}. */
  boolean owns(String slots);
}

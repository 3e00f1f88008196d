package dev.millrace.engine.replication.resync;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.replication.attached.Replica;

/**
 * The core's interface to the consensus plugin, which provides synchronous replication and leader
 * election by voters. The defaults describe a server without voters.
 *
 * <p>Owned by: executor thread, unless a method states otherwise.
 */
public interface Consensus {
  /**
   * Used when the consensus plugin is off. Replication is then asynchronous, and every write counts
   * as committed.
   */
  Consensus NONE = new Consensus() {};

  /**
   * Whether the replica belongs to this consensus group, in which case commits may wait for its
   * ACK.
   */
  default boolean waitsFor(Replica replica) {
    return false;
  }

  /** Whether the voters list the replica as in sync. */
  default boolean isInSync(Replica replica) {
    return false;
  }

  /**
   * The name that identifies this node to the leader of its consensus group; empty if the node has
   * no name. Any thread.
   */
  default String nodeName() {
    return "";
  }

  /**
   * Handles {@code REPLCONF consensus}, a message from another node.
   *
   * @return the status reply
   */
  default String receive(Replica from, String message) {
    throw new CommandError("ERR this server does not run with consensus-voters");
  }

  /**
   * Whether this node serves reads at the moment. If not, a cluster redirects them to the master.
   */
  default boolean servesReads() {
    return true;
  }

  /** Called when a replica sends {@code REPLCONF ACK}. */
  default void acknowledged() {}

  /**
   * Called when a shutdown begins. A leader transfers leadership, and a follower leaves the in-sync
   * replica set.
   */
  default void leave() {}

  /** Whether the server can stop now without making the other nodes wait for a timeout. */
  default boolean hasLeft() {
    return true;
  }

  /** Called when a shutdown is cancelled. */
  default void cancelLeave() {}
}

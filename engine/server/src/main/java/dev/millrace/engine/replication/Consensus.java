package dev.millrace.engine.replication;

import dev.millrace.engine.command.CommandError;

/**
 * The core's interface to the consensus plugin, which provides synchronous replication and leader
 * election by voters. The defaults describe a server without voters.
 *
 * <p>Owned by: executor thread, unless a method states otherwise.
 */
public interface Consensus {
  /** Asynchronous replication: everything counts as committed. */
  Consensus NONE = new Consensus() {};

  /** Whether this replica is a node of the group, so that commits may wait for it. */
  default boolean waitsFor(Replica replica) {
    return false;
  }

  /** The name by which a leader knows this node; empty for none. Any thread. */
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

  /** A replica has sent {@code REPLCONF ACK}. */
  default void acknowledged() {}

  /** A shutdown begins: a leader hands over, and a follower leaves the in-sync replicas. */
  default void leave() {}

  /** Whether the server can stop now without making the other nodes wait for a timeout. */
  default boolean hasLeft() {
    return true;
  }

  /** The shutdown was cancelled. */
  default void stay() {}
}

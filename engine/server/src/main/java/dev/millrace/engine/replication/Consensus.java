package dev.millrace.engine.replication;

import dev.millrace.engine.command.CommandError;

/**
 * What the core asks of the consensus plugin, which replicates synchronously and lets voters elect
 * the master. The defaults are those of a server without voters.
 *
 * <p>Owned by: executor thread, except where a method says otherwise.
 */
public interface Consensus {
  /** Asynchronous replication: everything counts as committed. */
  Consensus NONE = new Consensus() {};

  /** Whether voters elect this server's master. Any thread. */
  default boolean isOn() {
    return false;
  }

  /**
   * Up to where the replication stream is committed and may be shown now: negative while a leader
   * cannot confirm its leadership, {@link Long#MAX_VALUE} on a server that is not a leader. Other
   * threads read {@link Replication#committedOffset}.
   */
  default long commitOffset() {
    return Long.MAX_VALUE;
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

  /** A shutdown begins: a leader hands over, and a follower leaves the in-sync replicas. */
  default void leave() {}

  /** Whether the server can stop now without making the other nodes wait for a timeout. */
  default boolean hasLeft() {
    return true;
  }

  /** The shutdown was cancelled. */
  default void stay() {}
}

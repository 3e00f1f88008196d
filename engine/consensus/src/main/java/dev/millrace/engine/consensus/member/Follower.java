package dev.millrace.engine.consensus.member;

import org.jspecify.annotations.Nullable;

/**
 * A follower's connection and the offsets acknowledged on it. The values freeze when the connection
 * closes.
 */
public interface Follower {
  /** The node's name, which is kept as long as the node keeps its AOF. */
  String node();

  /** The follower's address for clients and other nodes. */
  String address();

  /** The follower's handshake message; null for an older release, which sends none. */
  Message.@Nullable Hello hello();

  /** Identifies one start of the follower's process; -1 for an older release. */
  default long incarnation() {
    Message.Hello hello = hello();
    return hello == null ? -1 : hello.incarnation();
  }

  /** See {@link Profile#zone}. */
  default String zone() {
    Message.Hello hello = hello();
    return hello == null ? "" : hello.profile().zone();
  }

  /** The offset that the follower has applied. */
  long applied();

  /** The offset that the follower has fsynced; -1 if it reports none. */
  long durable();

  /** How long commands waited for the follower's executor, according to its last ACK. */
  default long queuedNanos() {
    return 0;
  }

  /** Closes the connection. */
  void disconnect();
}

package dev.millrace.engine.consensus.member;

/**
 * A follower's connection and the offsets acknowledged on it. The values freeze when the connection
 * closes.
 */
public interface Follower {
  /** The node's name, which is kept as long as the node keeps its AOF. */
  String node();

  /** The follower's address for clients and other nodes. */
  String address();

  /** The follower's handshake message. */
  Message.Hello hello();

  /** Identifies one start of the follower's process. */
  default long incarnation() {
    return hello().incarnation();
  }

  /** See {@link Profile#zone}. */
  default String zone() {
    return hello().profile().zone();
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

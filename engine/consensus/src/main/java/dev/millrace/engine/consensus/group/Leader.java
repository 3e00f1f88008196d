package dev.millrace.engine.consensus.group;

/**
 * Identifies a leader or a candidate.
 *
 * @param node the node's name, which is kept as long as the node keeps its AOF
 * @param incarnation identifies one start of the process, so that a delayed proposal from an
 *     earlier start is recognized
 * @param address where clients and other nodes reach it, as {@code host:port}
 */
public record Leader(String node, long incarnation, String address) {
  /** Whether this is the same node and incarnation, ignoring the address. */
  public boolean is(Leader other) {
    return node.equals(other.node) && incarnation == other.incarnation;
  }
}

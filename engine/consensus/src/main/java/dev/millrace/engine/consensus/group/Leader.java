package dev.millrace.engine.consensus.group;

/**
 * A node that leads, or wants to.
 *
 * @param node its name, which it has as long as it has its log
 * @param incarnation how many times it was started: what an earlier incarnation of the same node
 *     has asked for and comes late is none of this one's
 * @param address where clients and other nodes reach it, as {@code host:port}
 */
public record Leader(String node, long incarnation, String address) {
  /** Whether that is the same node in the same incarnation, wherever it is reached. */
  public boolean is(Leader other) {
    return node.equals(other.node) && incarnation == other.incarnation;
  }
}

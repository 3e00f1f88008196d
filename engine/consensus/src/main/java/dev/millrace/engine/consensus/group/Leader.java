package dev.millrace.engine.consensus.group;

/**
 * A node that leads, or wants to.
 *
 * @param node its name, which it has as long as it has its log
 * @param incarnation identifies one start of the process, so that a late proposal of an earlier
 *     start is not taken for this one's
 * @param address where clients and other nodes reach it, as {@code host:port}
 */
public record Leader(String node, long incarnation, String address) {
  /** Whether that is the same node in the same incarnation, wherever it is reached. */
  public boolean is(Leader other) {
    return node.equals(other.node) && incarnation == other.incarnation;
  }
}

package dev.millrace.engine.consensus.member;

/**
 * A node's identity, persisted across restarts.
 *
 * @param node the node's name
 * @param incarnation identifies one start of the process
 * @param group the ID of the node's group; empty for none
 * @param epoch the latest known epoch of that group
 * @param leaseMillis the longest lease granted by this node that may still be valid
 * @param committed the commit offset when this node last stepped down as leader
 */
public record NodeIdentity(
    String node,
    long incarnation,
    String group,
    long epoch,
    long leaseMillis,
    Committed committed) {
  /** The identity of a node that has granted no lease and committed nothing. */
  public NodeIdentity(String node, long incarnation, String group, long epoch) {
    this(node, incarnation, group, epoch, 0, Committed.NOTHING);
  }

  /**
   * Returns the identity to use after a restart.
   *
   * @param step a positive random number that is added to the incarnation, so that nodes started
   *     from copies of the same disk get different incarnations
   * @param nextLeaseMillis the lease length that the node will grant from now on
   */
  public NodeIdentity restarted(long step, long nextLeaseMillis) {
    long longest = Math.max(leaseMillis, nextLeaseMillis);
    return new NodeIdentity(node, incarnation + step, group, epoch, longest, committed);
  }

  NodeIdentity withGroup(String newGroup, long newEpoch) {
    boolean continues = newGroup.equals(group) && newEpoch >= epoch;
    return new NodeIdentity(
        node,
        incarnation,
        newGroup,
        newEpoch,
        leaseMillis,
        continues ? committed : Committed.NOTHING);
  }

  NodeIdentity withName(String name) {
    return new NodeIdentity(name, incarnation, group, epoch, leaseMillis, committed);
  }

  NodeIdentity withLease(long millis) {
    return new NodeIdentity(node, incarnation, group, epoch, millis, committed);
  }

  NodeIdentity with(Committed newer) {
    return new NodeIdentity(node, incarnation, group, epoch, leaseMillis, newer);
  }
}

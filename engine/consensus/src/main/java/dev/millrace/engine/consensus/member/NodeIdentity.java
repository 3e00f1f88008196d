package dev.millrace.engine.consensus.member;

/**
 * A node's identity, persisted across restarts.
 *
 * @param node its name
 * @param incarnation how many times it was started
 * @param group the ID of the group it belongs to; empty for none
 * @param epoch the newest that it knows of that group
 */
public record NodeIdentity(String node, long incarnation, String group, long epoch) {
  /** The same in its next incarnation. */
  public NodeIdentity startedAgain() {
    return new NodeIdentity(node, incarnation + 1, group, epoch);
  }

  /** The same of a node that belongs to a group. */
  public NodeIdentity in(String newGroup, long newEpoch) {
    return new NodeIdentity(node, incarnation, newGroup, newEpoch);
  }
}

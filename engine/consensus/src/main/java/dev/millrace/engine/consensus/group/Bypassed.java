package dev.millrace.engine.consensus.group;

/**
 * An in-sync replica that was left out of an election. A restarted node waited for this replica,
 * timed out, and became the leader without it. If that leader was restored from an old disk
 * snapshot, this replica has the only copy of some acknowledged writes.
 *
 * @param epoch the epoch that began without this replica
 * @param offset the new leader's offset at its election
 */
public record Bypassed(String node, long epoch, long offset) {}

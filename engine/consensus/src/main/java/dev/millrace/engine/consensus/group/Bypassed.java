package dev.millrace.engine.consensus.group;

/**
 * A member that was bypassed when a restarted node was elected. If that node was on an old copy of
 * its disk, this member has the only copy of some acknowledged writes.
 *
 * @param epoch the epoch that began without this member
 * @param offset the offset of that epoch's leader at its election
 */
public record Bypassed(String node, long epoch, long offset) {}

package dev.millrace.engine.consensus.group;

/**
 * A member that was passed over when a restarted node was elected. If that node was on an old copy
 * of its disk, this member has the only copy of some acknowledged writes.
 *
 * @param epoch the one that began without it
 * @param offset how much the leader of that epoch had
 */
public record Bypassed(String node, long epoch, long offset) {}

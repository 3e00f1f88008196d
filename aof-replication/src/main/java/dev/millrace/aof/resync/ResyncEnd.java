package dev.millrace.aof.resync;

/**
 * The outcome of a resync, recorded in the ledger after its {@link ResyncDecision}.
 *
 * @param replica the decision's {@link ResyncDecision#link}; up to 0.4.0, its display name
 * @param bytes the number of bytes sent, counting both the RDB and the replication stream
 * @param micros the time until the replica caught up or disconnected. A replica has caught up once
 *     it acknowledges everything that was written before its resync request
 * @param complete false if the replica disconnected before it caught up
 */
public record ResyncEnd(String replica, long bytes, long micros, boolean complete) {}

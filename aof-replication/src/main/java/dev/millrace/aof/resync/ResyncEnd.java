package dev.millrace.aof.resync;

/**
 * The outcome of a resync, recorded in the ledger after its {@link ResyncDecision}.
 *
 * @param replica the replica's display name, as in the decision
 * @param bytes RDB and stream bytes sent
 * @param micros time until the replica caught up or disconnected. Caught up means that it
 *     acknowledged the offset that the master had when the resync was requested
 * @param complete false if the replica disconnected first
 */
public record ResyncEnd(String replica, long bytes, long micros, boolean complete) {}

package dev.millrace.engine.following.connection;

/**
 * The endpoints of a master connection. Immutable and thread-safe.
 *
 * @param sinceMillis when streaming started on this connection, on the monotonic clock
 */
public record LinkEnds(String remoteAddress, String localAddress, long sinceMillis) {}

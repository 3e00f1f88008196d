package dev.millrace.aof.start;

/**
 * Options for AOF recovery.
 *
 * @param asMaster whether the server starts as a master and therefore needs a new replication ID
 *     (law L5); a replica keeps its master's ID for PSYNC
 * @param acceptsLostEnd whether to start even if fsynced data is missing at the end of the AOF. No
 *     crash causes that, so it suits only a server that gets the data again. Recovery always
 *     truncates the torn tail that a crash leaves
 */
public record RecoveryOptions(boolean asMaster, boolean acceptsLostEnd) {}

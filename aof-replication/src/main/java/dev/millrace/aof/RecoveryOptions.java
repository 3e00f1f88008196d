package dev.millrace.aof;

/**
 * Options for AOF recovery.
 *
 * @param asMaster whether the server starts as a master and therefore needs a new replication ID
 *     (law L5); a replica keeps its master's ID for PSYNC
 * @param loadTruncated whether to start even if fsynced data is missing at the end of the AOF. This
 *     option does not affect a torn tail left by a crash, which recovery always truncates
 */
public record RecoveryOptions(boolean asMaster, boolean loadTruncated) {
  /** The server's default settings. */
  public static final RecoveryOptions DEFAULTS = new RecoveryOptions(true, true);
}

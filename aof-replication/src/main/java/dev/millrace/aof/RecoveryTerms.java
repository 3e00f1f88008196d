package dev.millrace.aof;

/**
 * Options for AOF recovery.
 *
 * @param asMaster whether the server starts as a master and therefore needs a new replication ID
 *     (law L5); a replica keeps its master's ID for PSYNC
 * @param loadTruncated whether to load an AOF that has lost an fsynced tail, instead of refusing to
 *     start. A torn tail left by a crash is always truncated
 */
public record RecoveryTerms(boolean asMaster, boolean loadTruncated) {
  /** The server's default settings. */
  public static final RecoveryTerms DEFAULTS = new RecoveryTerms(true, true);
}

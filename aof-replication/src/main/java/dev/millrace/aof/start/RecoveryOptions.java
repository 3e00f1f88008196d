package dev.millrace.aof.start;

/**
 * Options for AOF recovery.
 *
 * @param asMaster whether the server starts as a master and therefore needs a new replication ID
 *     (law L5); a replica keeps its master's ID for PSYNC
 * @param loadTruncated whether to start even if fsynced data is missing at the end of the AOF. This
 *     option does not affect a torn tail left by a crash, which recovery always truncates
 * @param loadIncomplete whether {@code loadTruncated} also covers whole segments that the manifest
 *     lists. No crash removes those, so that suits only a server that gets them again
 */
public record RecoveryOptions(boolean asMaster, boolean loadTruncated, boolean loadIncomplete) {
  /** Accepts any loss at the end. */
  public static final RecoveryOptions DEFAULTS = new RecoveryOptions(true, true);

  /** Treats missing segments at the end like a truncated one. */
  public RecoveryOptions(boolean asMaster, boolean loadTruncated) {
    this(asMaster, loadTruncated, true);
  }
}

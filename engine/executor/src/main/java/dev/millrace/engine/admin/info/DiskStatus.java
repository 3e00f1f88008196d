package dev.millrace.engine.admin.info;

/**
 * AOF disk health and lag, for INFO.
 *
 * @param unwrittenBytes bytes that a process crash would lose
 * @param unsyncedBytes bytes that a power failure would lose
 * @param durableLagMillis age of the oldest unsynced byte
 * @param badFiles number of files found missing or corrupt
 * @param needsRepair whether a file needed for a restart is missing or corrupt
 * @param doubtfulCommands number of loaded commands that a power failure may have corrupted
 */
public record DiskStatus(
    long unwrittenBytes,
    long unsyncedBytes,
    long durableLagMillis,
    Fsyncs fsyncs,
    Stalls stalls,
    long badFiles,
    boolean needsRepair,
    int doubtfulCommands) {
  /**
   * Statistics of AOF fsyncs.
   *
   * @param currentNanos elapsed time of the fsync in progress
   * @param delayed number of fsyncs that took more than two seconds
   */
  public record Fsyncs(boolean inProgress, long currentNanos, long lastNanos, long delayed) {
    /** The state before the first fsync. */
    public static final Fsyncs NONE = new Fsyncs(false, 0, 0, 0);
  }

  /** Statistics of write stalls, during which writers wait for the disk. */
  public record Stalls(long count, long currentNanos, long totalNanos) {}
}

package dev.millrace.engine.admin.info;

/**
 * How well the disk keeps up with the AOF, for INFO.
 *
 * @param unwrittenBytes what a crash of the process would lose
 * @param unsyncedBytes what a power failure would lose
 * @param durableLagMillis the age of the oldest of those bytes
 * @param badFiles how many files were found missing or corrupt
 * @param needsRepair whether a restart needs one of them
 * @param doubts how many commands were loaded although a power cut may have corrupted them
 */
public record DiskStatus(
    long unwrittenBytes,
    long unsyncedBytes,
    long durableLagMillis,
    Fsyncs fsyncs,
    Stalls stalls,
    long badFiles,
    boolean needsRepair,
    int doubts) {
  /**
   * The fsyncs of segments.
   *
   * @param currentNanos how long the one in progress has taken so far
   * @param delayed how many have taken more than two seconds
   */
  public record Fsyncs(boolean inProgress, long currentNanos, long lastNanos, long delayed) {
    /** Before the first. */
    public static final Fsyncs NONE = new Fsyncs(false, 0, 0, 0);
  }

  /** The times during which writers had to wait for the disk. */
  public record Stalls(long count, long currentNanos, long totalNanos) {}
}

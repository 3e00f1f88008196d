package dev.millrace.tools.backup;

/**
 * Chooses between a diskless and a disk-based full sync from a stock Redis master. The master
 * aborts a diskless sync if the backup reads nothing for {@code repl-timeout}, even if the backup
 * sends keepalives. A disk-based sync has no such limit. Thread-safe.
 */
final class SyncMode {
  private volatile boolean needsFile;

  boolean needsFile() {
    return needsFile;
  }

  /**
   * Switches to disk-based sync, because a diskless sync broke after the backup had paused reading.
   */
  void disklessTimedOut() {
    needsFile = true;
  }

  /**
   * Switches back to diskless sync. Called when the master sent no RDB, perhaps because it cannot
   * write a file.
   */
  void notBegun() {
    needsFile = false;
  }
}

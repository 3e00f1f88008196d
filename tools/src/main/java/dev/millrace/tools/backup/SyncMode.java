package dev.millrace.tools.backup;

/**
 * Chooses between a diskless and a disk-based full sync from a stock Redis master. Diskless is the
 * default. However, the master aborts a diskless sync if the backup stops reading for {@code
 * repl-timeout}, and keepalives do not prevent that. The next attempt then asks for a disk-based
 * sync, which has no such limit. Thread-safe.
 */
final class SyncMode {
  private volatile boolean needsFile;

  boolean needsFile() {
    return needsFile;
  }

  /**
   * Switches to disk-based sync. Called when a diskless sync fails after the backup has stopped
   * reading for a while, which suggests that the master timed out.
   */
  void disklessTimedOut() {
    needsFile = true;
  }

  /**
   * Switches back to diskless sync. Called when the master sent no RDB, which may mean that the
   * master cannot write the RDB file to its disk.
   */
  void rdbNotSent() {
    needsFile = false;
  }
}

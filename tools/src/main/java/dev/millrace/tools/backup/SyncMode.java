package dev.millrace.tools.backup;

/**
 * Chooses whether to ask a stock Redis master for a diskless or a disk-based full sync.
 *
 * <p>Diskless is the default. But if the backup stops reading for {@code repl-timeout}, the master
 * aborts a diskless sync, even if the backup sends keepalives. A disk-based sync has no such
 * timeout, so it is the fallback.
 *
 * <p>Thread-safe.
 */
final class SyncMode {
  private volatile boolean needsFile;

  boolean needsFile() {
    return needsFile;
  }

  /**
   * Makes the next full sync disk-based. Called when the master appears to have aborted a diskless
   * sync because the backup stopped reading for too long.
   */
  void disklessTimedOut() {
    needsFile = true;
  }

  /**
   * Makes the next full sync diskless. Called when the master fails to send an RDB, because the
   * cause may be a problem with the master's disk.
   */
  void rdbNotSent() {
    needsFile = false;
  }
}

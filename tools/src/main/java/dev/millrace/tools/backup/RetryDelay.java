package dev.millrace.tools.backup;

/**
 * The pause before a backup reconnects. Each full sync costs the master a snapshot, so the pause
 * doubles after each one that fails, up to a minute. After any other failure it is a second.
 *
 * <p>Owned by: one thread.
 */
final class RetryDelay {
  private static final int SECONDS_MAX = 60;

  private int nextSeconds = 1;
  private boolean isSyncing;

  void fullSyncBegan() {
    isSyncing = true;
  }

  /** Called when the backup has a base and follows the stream, or has made progress towards one. */
  void reset() {
    isSyncing = false;
    nextSeconds = 1;
  }

  /** Records that an attempt has failed, and returns the pause in seconds. */
  int failed() {
    if (!isSyncing) {
      return 1;
    }
    isSyncing = false;
    int seconds = nextSeconds;
    nextSeconds = Math.min(2 * seconds, SECONDS_MAX);
    return seconds;
  }
}

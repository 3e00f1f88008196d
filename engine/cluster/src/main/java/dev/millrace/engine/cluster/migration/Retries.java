package dev.millrace.engine.cluster.migration;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Decides when an import stops retrying and fails.
 *
 * <p>Owned by: the migration thread.
 */
final class Retries {
  static final int FULL_SYNCS_MAX = 5;
  static final long STALLED_MILLIS_MAX = 60_000;

  /** Matches the errors that are not retried, because only an operator can fix them. */
  private static final Pattern PERMANENT =
      Pattern.compile(
          "NOPERM|NOAUTH|WRONGPASS|Unable to AUTH|does not support|\\d is being migrated");

  private long progressMillis;
  private long smallestLag = Long.MAX_VALUE;

  Retries(long nowMillis) {
    progressMillis = nowMillis;
  }

  /** Resets the stall timer, because a full sync is running or the source has changed. */
  void progressed(long nowMillis) {
    progressMillis = nowMillis;
    smallestLag = Long.MAX_VALUE;
  }

  /** Records the target's lag behind the source. A new minimum counts as progress. */
  void recordLag(long bytes, long nowMillis) {
    if (bytes < smallestLag) {
      smallestLag = bytes;
      progressMillis = nowMillis;
    }
  }

  /**
   * Returns the reason to give up on the import, or null to keep trying.
   *
   * @param fullSyncs how many full syncs were started
   */
  @Nullable String failure(String lastError, int fullSyncs, long nowMillis) {
    if (PERMANENT.matcher(lastError).find()) {
      return lastError;
    }
    if (fullSyncs > FULL_SYNCS_MAX) {
      return "giving up after " + FULL_SYNCS_MAX + " full syncs: " + lastError;
    }
    if (nowMillis - progressMillis >= STALLED_MILLIS_MAX) {
      return "no progress for " + STALLED_MILLIS_MAX / 1000 + " seconds: " + lastError;
    }
    return null;
  }
}

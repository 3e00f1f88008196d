package dev.millrace.tools.aof;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;

/**
 * Waits for a running backup to reach a recent time. To restore its end instead would silently lack
 * the latest writes, or days of them if the backup has stopped.
 */
final class BackupEnd {
  private static final Duration POLL = Duration.ofMillis(500);

  private BackupEnd() {}

  /** Returns once every shard has reached the time, or is too far behind to be running. */
  static void await(Location location, long millis) throws IOException {
    while (isApproaching(location, millis)) {
      try {
        Thread.sleep(POLL);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw (IOException) new InterruptedIOException("interrupted").initCause(e);
      }
      location.refresh();
    }
  }

  private static boolean isApproaching(Location location, long millis) throws IOException {
    long stoppedBefore = System.currentTimeMillis() - location.lagMax().toMillis();
    if (millis <= stoppedBefore) {
      return false;
    }
    for (ShardList.Shard shard : location.shards()) {
      if (shard.existedAt(millis) && isApproaching(location.resolve(shard.name()), millis)) {
        return true;
      }
    }
    if (!location.holdsDataset()) {
      return false;
    }
    Timeline timeline = location.timeline();
    long end = Timeline.latestMillis(timeline.branches());
    return timeline.newest().kind() == Branch.Kind.BACKUP && stoppedBefore < end && end < millis;
  }
}

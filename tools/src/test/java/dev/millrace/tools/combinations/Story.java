package dev.millrace.tools.combinations;

import dev.millrace.tools.Waits;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;

/**
 * The event log of one test run. Also holds the times at which point-in-time restores will be
 * checked.
 */
final class Story {
  private final List<String> lines = new ArrayList<>();
  private final SortedSet<Long> secondsToRestore = new TreeSet<>();
  private long restorableFromSecond;

  void add(String event) {
    lines.add(Instant.now().truncatedTo(ChronoUnit.MILLIS) + " " + event);
  }

  /**
   * Makes {@link #pickRestoreSecond} pick only times after now. Call this after a master was down,
   * because the manual does not guarantee that a backup can be restored to a time during the
   * outage.
   */
  void skipRestores() {
    restorableFromSecond = Instant.now().getEpochSecond() + 1;
  }

  /**
   * Picks a random second between the previous call and now. The test later restores the backup to
   * that second and checks the data.
   */
  void pickRestoreSecond(SplittableRandom random) {
    long now = Instant.now().getEpochSecond();
    secondsToRestore.add(
        random.nextLong(restorableFromSecond, Math.max(now, restorableFromSecond) + 1));
    skipRestores();
  }

  /**
   * Schedules a point-in-time recovery check for the current second, or for the next one if less
   * than 700 ms remain. Then waits for that second to end, while clients keep writing.
   */
  void restoreThisSecond() {
    long second = (System.currentTimeMillis() + 700) / 1000;
    secondsToRestore.add(second);
    Waits.pause((second + 1) * 1000 + 100 - System.currentTimeMillis());
  }

  SortedSet<Long> secondsToRestore() {
    return secondsToRestore;
  }

  @Override
  public String toString() {
    return String.join("\n", lines);
  }
}

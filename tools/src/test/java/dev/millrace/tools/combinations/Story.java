package dev.millrace.tools.combinations;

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
   * Makes later random restore checks skip all times up to now. The manual does not guarantee a
   * restore to a time when a master was down.
   */
  void skipRestores() {
    restorableFromSecond = Instant.now().getEpochSecond() + 1;
  }

  /** Selects a random second for a restore check, between the previous call and now. */
  void drawSecond(SplittableRandom random) {
    long now = Instant.now().getEpochSecond();
    secondsToRestore.add(
        random.nextLong(restorableFromSecond, Math.max(now, restorableFromSecond) + 1));
    skipRestores();
  }

  /** Lets clients write until the end of a second, and selects that second for a restore check. */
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

package dev.millrace.tools.combinations;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;

/** The event log of one seed, and the seconds at which point-in-time restores are verified. */
final class Story {
  private final List<String> lines = new ArrayList<>();
  private final SortedSet<Long> secondsToRestore = new TreeSet<>();
  private long restorableFromSecond;

  void add(String event) {
    lines.add(Instant.now().truncatedTo(ChronoUnit.MILLIS) + " " + event);
  }

  /**
   * Excludes all earlier times from restore checks, because the manual guarantees no restore to a
   * time when a master was down.
   */
  void skipRestores() {
    restorableFromSecond = Instant.now().getEpochSecond() + 1;
  }

  /** Picks a random second since the previous pick for a restore check. */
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

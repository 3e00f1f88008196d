package dev.millrace.aof.format;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds where {@link TimeMark}s cross a time, although their clock may have jumped.
 *
 * <p>A step back is plain to see, and makes the marks cross some times again. A jump ahead looks
 * like a pause. If a pause spans the same times as a step back and has its length, then the two are
 * the start and the end of a period with a wrong clock, and that pause never happened.
 *
 * <p>Owned by: one thread.
 */
public final class TimeSearch {
  /** A pause matches a step if their lengths differ by at most the step divided by this. */
  private static final int MATCH_DIVISOR = 10;

  /** A pause within this factor of a step may hide the jump that the step has undone. */
  private static final int DOUBT_FACTOR = 10;

  /** How far the marks' clock may be ahead of the reader's without being taken for wrong. */
  private static final long SKEW_MILLIS_MAX = 60_000;

  /**
   * The marks on either side of the time.
   *
   * @param before null if the time precedes all marks
   * @param next null if the time follows the marks of that branch
   */
  public record Crossing(int branch, @Nullable TimeMark before, @Nullable TimeMark next) {
    /** The offset that had been reached, or -1. */
    public long offset() {
      return before == null ? -1 : before.offset();
    }
  }

  private record Point(int branch, TimeMark mark) {
    long millis() {
      return mark.millis();
    }
  }

  private record Interval(Point from, Point to) {
    long length() {
      return Math.abs(to.millis() - from.millis());
    }

    boolean contains(long millis) {
      return from.millis() <= millis && millis < to.millis();
    }

    long mismatch(Interval step) {
      return Math.abs(length() - step.length());
    }

    /** Whether a source takes over that knows better: a new master, or a replica's master. */
    boolean isHandover() {
      return from.branch != to.branch
          || (from.mark.origin() != TimeMark.Origin.MASTER
              && to.mark.origin() == TimeMark.Origin.MASTER);
    }
  }

  /** The marks from one step back to the next. */
  private final class Run {
    final List<Interval> pauses = new ArrayList<>();
    @Nullable Interval crossing;

    @Nullable Interval pauseLike(Interval step) {
      return pauses.stream()
          .filter(pause ->
              pause.from.millis() < step.from.millis() && step.to.millis() < pause.to.millis())
          .filter(pause -> isUndoneBy(pause.length(), step.length()))
          .min(Comparator.comparingLong(pause -> pause.mismatch(step)))
          .orElse(null);
    }

    /** Replaces a jump ahead by the interval between the right marks around the wrong ones. */
    void bridge(Interval jump, Point from, Point to) {
      pauses.remove(jump);
      if (jump.equals(crossing)) {
        Interval bridge = new Interval(from, to);
        crossing = bridge.contains(millis) ? bridge : null;
      }
    }
  }

  private final long millis;
  private final List<Run> runs = new ArrayList<>();

  /** Step i lies between runs i and i + 1. */
  private final List<Interval> steps = new ArrayList<>();

  private @Nullable Point first;
  private @Nullable Point last;

  public TimeSearch(long millis) {
    this.millis = millis;
    runs.add(new Run());
  }

  /** Whether a step back has about the length of a pause, which may then have been a jump ahead. */
  public static boolean isUndoneBy(long pauseMillis, long stepMillis) {
    return Math.abs(pauseMillis - stepMillis) <= stepMillis / MATCH_DIVISOR;
  }

  /** Takes the next mark in the order of recording. A backup may have several branches. */
  public void add(int branch, TimeMark mark) {
    Point from = last;
    Point to = new Point(branch, mark);
    last = to;
    if (from == null) {
      first = to;
      return;
    }
    Interval interval = new Interval(from, to);
    if (TimeSpan.isStepBack(from.mark, mark)
        || (from.branch != branch && to.millis() < from.millis())) {
      steps.add(interval);
      runs.add(new Run());
      return;
    }
    Run run = runs.getLast();
    if (run.crossing == null && interval.contains(millis)) {
      run.crossing = interval;
    }
    // A pause can matter only if it is long for its distance from the time, so few are kept.
    if (interval.length()
        > Math.max(TimeSpan.CORRECTION_MILLIS_MAX, Math.abs(to.millis() - millis) / 3)) {
      run.pauses.add(interval);
    }
  }

  /** Passes over marks that do not cross the time. */
  public void skipTo(int branch, TimeMark mark) {
    last = new Point(branch, mark);
  }

  /** Whether the time was crossed by what may yet turn out to be a jump ahead. */
  public boolean crossedInPause() {
    Interval crossing = runs.getLast().crossing;
    return crossing != null && crossing.length() > TimeSpan.CORRECTION_MILLIS_MAX;
  }

  /**
   * Ends the search and returns the plausible crossings, oldest first: at least one, and each with
   * another offset.
   *
   * @param nowMillis the reader's wall clock
   */
  public List<Crossing> finish(long nowMillis) {
    Point start = first;
    Point end = last;
    if (start == null || end == null) {
      return List.of(new Crossing(0, null, null));
    }
    long present = nowMillis + TimeSpan.CORRECTION_MILLIS_MAX;
    boolean isAfterEnd = runs.getLast().crossing == null && end.millis() <= millis;
    if (millis < present && end.millis() > present + SKEW_MILLIS_MAX) {
      // The marks end in the future, so the step back was not recorded.
      add(end.branch, new TimeMark(end.mark.offset(), present, end.mark.origin()));
    }
    for (int i = 0; i < steps.size(); i++) {
      explain(i);
    }
    List<Crossing> found = new ArrayList<>();
    for (Run run : runs) {
      Interval at = run.crossing;
      if (at != null) {
        addOnce(found, at.from, at.from.branch == at.to.branch ? at.to.mark : null);
      }
    }
    if (isAfterEnd && (found.isEmpty() || millis < present)) {
      addOnce(found, end, null);
    }
    return found.isEmpty() ? List.of(new Crossing(0, null, start.mark)) : found;
  }

  private static void addOnce(List<Crossing> found, Point before, @Nullable TimeMark next) {
    found.removeIf(
        other -> other.branch == before.branch && other.offset() == before.mark.offset());
    found.add(new Crossing(before.branch, before.mark, next));
  }

  /** Discards the crossings that a step back shows to be false. */
  private void explain(int index) {
    Interval step = steps.get(index);
    Run earlier = runs.get(index);
    Run later = runs.get(index + 1);
    Interval ahead = earlier.pauseLike(step);
    Interval catchUp = later.pauseLike(step);
    Interval pause = earlier.crossing;
    if (catchUp != null
        && (ahead == null
            || catchUp.mismatch(step) + TimeSpan.CORRECTION_MILLIS_MAX < ahead.mismatch(step))) {
      later.bridge(catchUp, step.from, catchUp.to);
    } else if (ahead != null) {
      earlier.bridge(ahead, ahead.from, step.to);
    } else if (step.isHandover()) {
      if (step.to.millis() <= millis) {
        runs.subList(0, index + 1).forEach(run -> run.crossing = null);
      }
    } else if (pause != null && millis < step.to.millis() && mayHideJump(pause, step)) {
      earlier.bridge(pause, pause.from, step.to);
    }
  }

  /** If marks are rare, idle time lengthens the pause and shortens the step. */
  private static boolean mayHideJump(Interval pause, Interval step) {
    return pause.contains(step.to.millis())
        && pause.length() / DOUBT_FACTOR <= step.length()
        && step.length() / DOUBT_FACTOR <= pause.length();
  }
}

package dev.millrace.engine.simulation;

import java.util.ArrayDeque;

/** A bounded trace of recent events, for diagnosing a failed simulation. */
public final class Story {
  private record Happened(long at, String who, String what) {}

  private final ArrayDeque<Happened> last = new ArrayDeque<>();
  private final int length;

  /** Creates a trace that retains the last {@code length} events. */
  public Story(int length) {
    this.length = length;
  }

  void add(long at, String who, String what) {
    if (last.size() == length) {
      last.remove();
    }
    last.add(new Happened(at, who, what));
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    for (Happened each : last) {
      text.append("%9.3f  %-12s %s%n".formatted(each.at / 1000.0, each.who, each.what));
    }
    return text.toString();
  }
}

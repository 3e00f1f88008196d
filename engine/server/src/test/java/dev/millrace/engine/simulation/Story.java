package dev.millrace.engine.simulation;

import java.util.ArrayDeque;

/** A bounded trace of recent events, for diagnosing a failed simulation. */
public final class Story {
  private record Event(long at, String process, String message) {}

  private final ArrayDeque<Event> events = new ArrayDeque<>();
  private final int length;

  /** Creates a trace that retains the last {@code length} events. */
  public Story(int length) {
    this.length = length;
  }

  void add(long at, String process, String message) {
    if (events.size() == length) {
      events.remove();
    }
    events.add(new Event(at, process, message));
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    for (Event each : events) {
      text.append("%9.3f  %-12s %s%n".formatted(each.at / 1000.0, each.process, each.message));
    }
    return text.toString();
  }
}

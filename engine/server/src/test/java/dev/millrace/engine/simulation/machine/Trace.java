package dev.millrace.engine.simulation.machine;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The record of a run: scenario messages, server logs, and a digest of the thread schedule. */
public final class Trace {
  private static final boolean PRINTS = Boolean.getBoolean("millrace.trace");

  private final List<String> lines = new ArrayList<>();
  private long digest;

  Trace() {}

  /**
   * Returns a hash of the thread schedule. Two runs have the same hash if each thread ran at the
   * same virtual times.
   */
  public long digest() {
    return digest;
  }

  public List<String> lines() {
    return List.copyOf(lines);
  }

  public String tail(int count) {
    return String.join("\n", lines.subList(Math.max(0, lines.size() - count), lines.size()));
  }

  void mix(long value) {
    digest = Long.rotateLeft((digest ^ value) * 0x9e3779b97f4a7c15L, 29);
  }

  void add(long nanos, String line) {
    lines.add(String.format(Locale.ROOT, "%10.6f %s", nanos / 1e9, line));
    if (PRINTS) {
      System.out.println(lines.getLast());
    }
  }
}

package dev.millrace.engine.timeseries;

/** Divides time into buckets. The first is cut off at time 0, and the last at the largest time. */
final class Buckets {
  private Buckets() {}

  /** The first time in the bucket that contains {@code time}. */
  static long start(long time, long duration, long alignment) {
    return Math.max(0, time - Math.floorMod(time - alignment, duration));
  }

  /** The last time in the bucket that contains {@code time}. */
  static long last(long time, long duration, long alignment) {
    return plus(time, duration - 1 - Math.floorMod(time - alignment, duration));
  }

  /** Adds two non-negative numbers without overflow. */
  static long plus(long time, long millis) {
    return time + millis < 0 ? Long.MAX_VALUE : time + millis;
  }
}

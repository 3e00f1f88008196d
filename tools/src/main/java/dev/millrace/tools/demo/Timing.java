package dev.millrace.tools.demo;

/**
 * The timing of the replica's catch-up, in nanoseconds of one clock.
 *
 * @param returned when it was resumed
 * @param linked when the master accepted its PSYNC
 * @param level when it caught up
 * @param bytes the stream bytes that it received
 */
record Timing(long returned, long linked, long level, long bytes) {
  double secondsToLink() {
    return (linked - returned) / 1e9;
  }

  double secondsToCatchUp() {
    return Math.max(1e-3, (level - linked) / 1e9);
  }

  double megabytesPerSecond() {
    return bytes / 1e6 / secondsToCatchUp();
  }
}

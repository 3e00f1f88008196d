package dev.millrace.tools.demo;

/**
 * The timing of the replica's catch-up. All times are in nanoseconds, read from the same clock.
 *
 * @param returned when the replica's process was resumed
 * @param linked when the master accepted the replica's PSYNC
 * @param level when the replica caught up
 * @param bytes how many bytes of the stream the replica received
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

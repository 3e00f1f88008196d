package dev.millrace.tools.demo;

/**
 * The timing of the replica's catch-up. All times are in nanoseconds, read from the same clock.
 *
 * @param resumed when the replica's process was resumed
 * @param linked when the master accepted the replica's PSYNC
 * @param caughtUp when the replica caught up
 * @param complete when its AOF also held all that it had missed
 * @param bytes how many bytes of the stream the replica received
 */
record Timing(long resumed, long linked, long caughtUp, long complete, long bytes) {
  double secondsToLink() {
    return (linked - resumed) / 1e9;
  }

  double secondsToCatchUp() {
    return Math.max(1e-3, (caughtUp - linked) / 1e9);
  }

  double secondsToComplete() {
    return (complete - linked) / 1e9;
  }

  double megabytesPerSecond() {
    return bytes / 1e6 / secondsToCatchUp();
  }
}

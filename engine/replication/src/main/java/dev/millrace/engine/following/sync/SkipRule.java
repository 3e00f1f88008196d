package dev.millrace.engine.following.sync;

import dev.millrace.engine.following.queue.ReplayMeter.Reading;

/**
 * Decides whether a replica that catches up loads its master's base instead of executing the stream
 * up to that base. A pure function of what the replica has measured.
 */
final class SkipRule {
  /** The link or the disk sets the pace if the executor has work for less of the time. */
  private static final double BUSY_SHARE_MIN = 0.7;

  private static final double SAVED_SECONDS_MIN = 1;

  // About what one core does. The link has shown only that it is faster than the executor.
  private static final double RECEIVED_BYTES_PER_SECOND = 600e6;
  private static final double LOADED_BYTES_PER_SECOND = 100e6;

  private static final double SECOND_NANOS = 1e9;

  private SkipRule() {}

  static boolean isLimitedByExecuting(Reading replay) {
    return replay.bytes() > 0 && replay.busyNanos() >= BUSY_SHARE_MIN * replay.elapsedNanos();
  }

  /**
   * Whether the base saves at least half of the time, and more than a second.
   *
   * @param streamBytes how much of the stream the base replaces
   */
  static boolean pays(Reading replay, long streamBytes, long baseBytes) {
    return pays(replay, streamBytes, baseBytes, LOADED_BYTES_PER_SECOND);
  }

  /** The same, once the rate at which the base arrives has been measured. */
  static boolean pays(Reading replay, long streamBytes, long baseBytes, double baseBytesPerSecond) {
    if (!isLimitedByExecuting(replay)) {
      return false;
    }
    double executing = replay.elapsedNanos() / SECOND_NANOS * streamBytes / replay.bytes();
    // The two overlap.
    double skipping =
        Math.max(streamBytes / RECEIVED_BYTES_PER_SECOND, baseBytes / baseBytesPerSecond);
    return skipping <= executing / 2 && executing - skipping > SAVED_SECONDS_MIN;
  }
}

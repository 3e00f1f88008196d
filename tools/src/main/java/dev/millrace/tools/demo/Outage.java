package dev.millrace.tools.demo;

/**
 * The bulk writes that the replica has missed.
 *
 * @param offset the offset at which the replica disconnected
 * @param seconds how long the master took for these bytes
 */
record Outage(long offset, long bytes, double seconds) {
  double megabytesPerSecond() {
    return bytes / 1e6 / seconds;
  }
}

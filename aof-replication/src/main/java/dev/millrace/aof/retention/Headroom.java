package dev.millrace.aof.retention;

/**
 * Says how close a replica is to needing a full sync: how much can still be written, and how much
 * time can pass, before the data at its offset is deleted.
 *
 * <p>The values assume the worst case. First, no further segment is compressed. Second, a new base
 * snapshot is written at once, after which a restart no longer needs the existing segments.
 * BGREWRITEAOF or a full sync can create such a snapshot at any time.
 *
 * @param bytes how much the replication stream may grow
 * @param windowBytes how much the stream could grow if the replica had no lag
 * @param setting the directive that limits the bytes; empty if free disk space is the limit
 * @param millis how much time may pass; {@link Long#MAX_VALUE} without a retention time
 * @param windowMillis the retention time, or {@link Long#MAX_VALUE}
 */
public record Headroom(
    long bytes, long windowBytes, String setting, long millis, long windowMillis) {

  /** Returns the headroom for a limit of {@code windowBytes}, with no time limit. */
  public static Headroom within(long windowBytes, long usedBytes, String setting) {
    return new Headroom(
        Math.max(0, windowBytes - usedBytes), windowBytes, setting, Long.MAX_VALUE, Long.MAX_VALUE);
  }

  /**
   * Combines two headrooms. The result has the byte limit of the one with fewer bytes left, and the
   * time limit of this one.
   */
  public Headroom limitedBy(Headroom other) {
    return other.bytes < bytes
        ? new Headroom(other.bytes, other.windowBytes, other.setting, millis, windowMillis)
        : this;
  }

  /** Adds a time limit of {@code periodMillis}, of which {@code usedMillis} have elapsed. */
  public Headroom withTimeLimit(long periodMillis, long usedMillis) {
    long left = periodMillis - Math.clamp(usedMillis, 0, periodMillis);
    return new Headroom(bytes, windowBytes, setting, left, periodMillis);
  }

  /** The remaining fraction of the byte limit, from 0 to 1. */
  public double bytesShare() {
    return windowBytes == 0 ? 0 : (double) bytes / windowBytes;
  }

  /** The remaining fraction of the time limit, from 0 to 1. */
  public double millisShare() {
    return windowMillis == 0 ? 0 : (double) millis / windowMillis;
  }
}

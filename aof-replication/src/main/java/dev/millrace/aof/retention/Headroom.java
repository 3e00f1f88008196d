package dev.millrace.aof.retention;

/**
 * The bytes and time left until retention deletes data that a replica has yet to receive. After
 * that, the replica needs a full sync.
 *
 * <p>The values assume the worst case: no more segments are compressed, and no existing segment has
 * to be kept for a restart. The latter can become true at any time, when BGREWRITEAOF or a full
 * sync writes a new base snapshot.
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
   * If {@code other} has fewer bytes left, returns a copy that uses its byte limit. Otherwise
   * returns this headroom. The time limit never changes.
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

package dev.millrace.aof.retention;

/**
 * How much may still happen before a partial resync from some offset stops being possible. These
 * are lower bounds: they assume that a new base is taken at once, as BGREWRITEAOF or a full sync
 * can do at any time, and that no further segment is compressed.
 *
 * @param bytes how much the replication stream may grow
 * @param windowBytes the same for an offset at the end of the stream
 * @param setting the directive that limits the bytes; empty when it is the free space on the volume
 * @param millis how much time may pass; {@link Long#MAX_VALUE} without a retention time
 * @param windowMillis the retention time, or {@link Long#MAX_VALUE}
 */
public record Headroom(
    long bytes, long windowBytes, String setting, long millis, long windowMillis) {

  /** Under a limit of {@code windowBytes} alone, of which {@code usedBytes} are taken. */
  public static Headroom within(long windowBytes, long usedBytes, String setting) {
    return new Headroom(
        Math.max(0, windowBytes - usedBytes), windowBytes, setting, Long.MAX_VALUE, Long.MAX_VALUE);
  }

  /** Under the byte limit of {@code other} as well. */
  public Headroom limitedBy(Headroom other) {
    return other.bytes < bytes
        ? new Headroom(other.bytes, other.windowBytes, other.setting, millis, windowMillis)
        : this;
  }

  /** Under a time limit of {@code periodMillis}, of which {@code usedMillis} have passed. */
  public Headroom during(long periodMillis, long usedMillis) {
    long left = periodMillis - Math.clamp(usedMillis, 0, periodMillis);
    return new Headroom(bytes, windowBytes, setting, left, periodMillis);
  }

  /** The part of the byte limit that is left, from 0 to 1. */
  public double bytesShare() {
    return windowBytes == 0 ? 0 : (double) bytes / windowBytes;
  }

  /** The part of the time limit that is left, from 0 to 1. */
  public double millisShare() {
    return windowMillis == 0 ? 0 : (double) millis / windowMillis;
  }
}

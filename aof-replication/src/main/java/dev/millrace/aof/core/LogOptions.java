package dev.millrace.aof.core;

import dev.millrace.backlog.Environment;

/**
 * AOF settings. The two retention limits apply only to segments that a restart does not need.
 *
 * @param name Redis's {@code appendfilename}; the manifest is {@code <name>.manifest}
 * @param segmentBytes size at which the executor should roll to a new segment
 * @param retentionBytes the AOF size above which the oldest segments are deleted. 0 keeps only what
 *     a restart needs, {@link Long#MAX_VALUE} means unlimited, and {@link #AUTO_RETENTION} derives
 *     the limit from the size of the base snapshot
 * @param retentionMillis how long a segment is kept after it was sealed; {@link Long#MAX_VALUE}
 *     means unlimited
 * @param fsync the fsync policy
 * @param basesKept how many of the newest bases are retained; at least 1. With more than 1, {@code
 *     RestoreBases} are retained too
 * @param environment the clocks and threads of the AOF
 */
public record LogOptions(
    String name,
    long segmentBytes,
    long retentionBytes,
    long retentionMillis,
    FsyncPolicy fsync,
    int basesKept,
    Environment environment) {
  /**
   * The value of {@code retentionBytes} that selects an automatic limit: twice the size of the
   * newest base snapshot, but at least 1 GB.
   */
  public static final long AUTO_RETENTION = -1;

  /** The server's default settings. */
  public static final LogOptions DEFAULTS =
      new LogOptions(
          "appendonly.aof", 64L << 20, AUTO_RETENTION, Long.MAX_VALUE, FsyncPolicy.EVERYSEC, 1);

  public LogOptions {
    if (name.isEmpty() || name.indexOf('/') >= 0) {
      throw new IllegalArgumentException("not a file name: '" + name + "'");
    }
    if (segmentBytes < 1
        || retentionBytes < AUTO_RETENTION
        || retentionMillis < 0
        || basesKept < 1) {
      throw new IllegalArgumentException("out of range: " + segmentBytes + ", " + retentionBytes);
    }
  }

  /** Creates settings that use the operating system's clocks and threads. */
  public LogOptions(
      String name,
      long segmentBytes,
      long retentionBytes,
      long retentionMillis,
      FsyncPolicy fsync,
      int basesKept) {
    this(name, segmentBytes, retentionBytes, retentionMillis, fsync, basesKept, Environment.SYSTEM);
  }

  /** Whether the retention limit scales with the size of the base snapshot. */
  public boolean isRetentionAuto() {
    return retentionBytes == AUTO_RETENTION;
  }

  /** Returns a copy with the given fsync policy. */
  public LogOptions withFsync(FsyncPolicy policy) {
    return new LogOptions(
        name, segmentBytes, retentionBytes, retentionMillis, policy, basesKept, environment);
  }

  /** Returns a copy with the given retention limits. */
  public LogOptions withRetention(long bytes, long millis) {
    return new LogOptions(name, segmentBytes, bytes, millis, fsync, basesKept, environment);
  }

  /** Returns a copy with the given number of retained bases. */
  public LogOptions withBasesKept(int bases) {
    return new LogOptions(
        name, segmentBytes, retentionBytes, retentionMillis, fsync, bases, environment);
  }
}

package dev.millrace.aof.integrity;

/**
 * Thrown when a stock redis-server has appended annotations to the AOF ({@code
 * aof-timestamp-enabled}), which are not part of a replication stream (law L1). The files are
 * intact and can be loaded as a stock AOF.
 */
public final class AnnotatedLogException extends LogDamagedException {
  private static final long serialVersionUID = 1L;

  public AnnotatedLogException(String file, long offset) {
    super(
        file,
        offset,
        "unsupported redis-server AOF annotations",
        "redis-cli BGREWRITEAOF, on that redis-server");
  }
}

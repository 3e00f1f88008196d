package dev.millrace.aof.integrity;

/**
 * Thrown when a stock redis-server has appended timestamp annotations to the AOF ({@code
 * aof-timestamp-enabled}). Such an AOF is no longer a valid replication stream (law L1). Its files
 * are intact, however, and can be loaded as an ordinary Redis AOF.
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

package dev.millrace.aof.integrity;

/**
 * A stock redis-server has gone on with the log and put annotations into it ({@code
 * aof-timestamp-enabled}), which are no part of a stream (L1). What is there is whole, and can be
 * loaded as that server's.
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

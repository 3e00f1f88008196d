package dev.millrace.engine.recovery;

import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns that a dataset comes from a Redis before 7.0, which cannot read our RDB version. */
public final class OldRedis {
  private static final Logger LOG = LoggerFactory.getLogger(OldRedis.class);

  private OldRedis() {}

  /** Warns if an RDB's aux fields name such a version. */
  public static void warnIfWriterOf(Map<String, String> aux) {
    String version = aux.getOrDefault("redis-ver", "");
    if (version.matches("[0-6](\\.\\d{1,4}){1,2}")) {
      warn(version);
    }
  }

  static void warn(String version) {
    LOG.warn(
        "This dataset comes from Redis {}, which cannot read the RDB files and AOF of Millrace."
            + " Going back needs Redis 7.0 or later. Do not let an older Redis replicate from this"
            + " server, and remove such replicas at the cutover: a full sync empties them, and one"
            + " could be promoted empty",
        version);
  }
}

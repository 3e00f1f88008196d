package dev.millrace.engine.sentinel.watch;

import java.util.Map;

/**
 * What a replica says of its role by INFO.
 *
 * @param host its master; empty when it was never told
 * @param offset up to where it has applied its master's writes
 * @param isAnnounced whether clients may be told of it
 * @param isStuck whether it has stopped at a command that it cannot execute
 * @param age what it knows of its data's age
 * @param isWritable false if it says that it could not accept writes as a master
 * @param wasNeverLinked true if it says that it has not been connected to its present master
 */
record Following(
    String host,
    int port,
    boolean isLinkUp,
    int priority,
    long offset,
    boolean isAnnounced,
    boolean isStuck,
    Age age,
    boolean isWritable,
    boolean wasNeverLinked) {
  /** What a replica knows of its data's age. */
  enum Age {
    /** It is a stock server, or cannot tell: only its master's report says whether it lags. */
    UNKNOWN,
    /** The time that it reports as {@code master_link_down_since_seconds} covers its age. */
    KNOWN,
    /** The same, and it exceeds the replica's {@code replica-max-staleness}. */
    STALE
  }

  /** What is taken for true until a replica tells. */
  static final Following UNKNOWN =
      new Following("", 0, false, 100, 0, true, false, Age.UNKNOWN, true, false);

  /** Reads the fields of INFO; what is missing stays as it was. */
  static Following read(Map<String, String> fields, Following before) {
    return new Following(
        host(fields.getOrDefault("master_host", before.host)),
        (int) number(fields, "master_port", before.port),
        fields.getOrDefault("master_link_status", before.isLinkUp ? "up" : "").equals("up"),
        (int) number(fields, "slave_priority", before.priority),
        number(fields, "slave_repl_offset", before.offset),
        number(fields, "replica_announced", before.isAnnounced ? 1 : 0) != 0,
        fields.containsKey("repl_stuck"),
        age(fields),
        !fields.containsKey("replica_write_obstacle"),
        "0".equals(fields.get("master_link_was_up")));
  }

  private static Age age(Map<String, String> fields) {
    if ("1".equals(fields.get("master_data_stale"))) {
      return Age.STALE;
    }
    return number(fields, "master_data_age_ms", -1) < 0 ? Age.UNKNOWN : Age.KNOWN;
  }

  private static String host(String text) {
    return text.substring(0, Math.min(text.length(), Address.MAX_HOST));
  }

  private static long number(Map<String, String> fields, String name, long otherwise) {
    String value = fields.get(name);
    return value == null ? otherwise : Numbers.leading(value);
  }
}

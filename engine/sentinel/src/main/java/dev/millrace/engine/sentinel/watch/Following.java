package dev.millrace.engine.sentinel.watch;

import java.util.Map;
import java.util.Set;

/**
 * A replica's replication status from INFO.
 *
 * @param host the host of the replica's master; empty if never reported
 * @param priority 0 if even a forced failover must not choose the replica
 * @param offset the replication offset that the replica has applied
 * @param writesEnd an offset after which it has received no write
 * @param isAnnounced whether clients may be given the replica's address
 * @param isStuck whether the replica has stopped at a command that it cannot execute
 * @param age whether the replica knows how old its data is
 * @param ageMillis the age of its data; -1 if unknown
 * @param isWritable whether the replica would accept writes if promoted
 * @param wasNeverLinked true if the replica has never connected to its current master
 * @param isUnsynced whether it reports that it has not synced since it was empty or a master
 * @param hasGap whether its AOF lacks a part of what it missed before it took a base first
 */
record Following(
    String host,
    int port,
    boolean isLinkUp,
    int priority,
    long offset,
    long writesEnd,
    boolean isAnnounced,
    boolean isStuck,
    Age age,
    long ageMillis,
    boolean isWritable,
    boolean wasNeverLinked,
    boolean isUnsynced,
    boolean hasGap) {
  /** Whether a replica knows the age of its data. */
  enum Age {
    /**
     * The replica does not report the age of its data; Redis and Valkey never do. Its lag is then
     * known only from the master's INFO.
     */
    UNKNOWN,
    /**
     * The replica knows how old its data is. If it lags, it reports that age as {@code
     * master_link_down_since_seconds}, even while the link is up.
     */
    KNOWN,
    /** The age is known and exceeds the replica's {@code replica-max-staleness}. */
    STALE
  }

  /** The defaults until a replica's first report. */
  static final Following UNKNOWN =
      new Following(
          "",
          0,
          false,
          100,
          0,
          Long.MAX_VALUE,
          true,
          false,
          Age.UNKNOWN,
          -1,
          true,
          false,
          false,
          false);

  private static final String UNSYNCED_PRIORITY = "replica_priority_after_sync";
  private static final Set<String> STATES_WITH_GAP = Set.of("fetching", "incomplete");

  /** Parses the fields of INFO; missing fields keep their previous values. */
  static Following read(Map<String, String> fields, Following before) {
    return new Following(
        host(fields.getOrDefault("master_host", before.host)),
        (int) number(fields, "master_port", before.port),
        fields.getOrDefault("master_link_status", before.isLinkUp ? "up" : "").equals("up"),
        (int) number(fields, UNSYNCED_PRIORITY, number(fields, "slave_priority", before.priority)),
        number(fields, "slave_repl_offset", before.offset),
        number(fields, "replica_last_write_offset", Long.MAX_VALUE),
        number(fields, "replica_announced", before.isAnnounced ? 1 : 0) != 0,
        fields.containsKey("repl_stuck"),
        age(fields),
        number(fields, "master_data_age_ms", -1),
        !fields.containsKey("replica_write_obstacle"),
        "0".equals(fields.get("master_link_was_up")),
        fields.containsKey(UNSYNCED_PRIORITY),
        STATES_WITH_GAP.contains(fields.getOrDefault("repl_skip_state", "")));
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

package dev.millrace.engine.simulation.scenario;

import java.util.EnumSet;
import java.util.Set;
import java.util.stream.Stream;

/** Records which server mechanisms a run has exercised. */
final class Coverage {
  /**
   * A server feature that the simulation should exercise, such as eviction. Its marker string
   * detects that the feature ran. The marker is usually a phrase from the server log or from the
   * message of an injected fault. It can also name an INFO field, which must then be non-zero.
   */
  enum Mechanism {
    EXPIRY("expired_keys"),
    FIELD_EXPIRY("expired_subkeys"),
    FIELD_EXPIRY_ON_ACCESS,
    TTL_IN_A_LARGE_HASH,
    EVICTION("evicted_keys"),
    // Eviction under each kind of policy.
    EVICTION_OF_ANY_KEY,
    EVICTION_OF_VOLATILE_KEY,
    EVICTION_BY_AGE,
    EVICTION_BY_FREQUENCY,
    EVICTION_BY_CHANCE_OR_TTL,
    DEFRAGMENTATION("active_defrag_hits"),
    WRITE_STALL("write_stalls"),
    OUTPUT_LIMIT("overcoming of output buffer limits"),
    // ReplyRules records these two directly.
    REPLY_AFTER_DISK_FAULT,
    REPLY_DESPITE_HUNG_DISK,
    REPLY_DESPITE_FULL_LINK,

    // A command changes a key that the running snapshot has not saved; see Scans.
    UNSAVED_INTEGER,
    UNSAVED_STRING,
    UNSAVED_LIST,
    UNSAVED_SET,
    UNSAVED_ZSET,
    UNSAVED_HASH,
    UNSAVED_STREAM,
    UNSAVED_LARGE_STRING,
    UNSAVED_LARGE_LIST,
    UNSAVED_LARGE_SET,
    UNSAVED_LARGE_ZSET,
    UNSAVED_LARGE_HASH,
    UNSAVED_LARGE_STREAM,
    CONGESTED_SNAPSHOT,

    // A blocked client is served; see Consumers.
    SERVED_FROM_LIST,
    SERVED_FROM_ZSET,
    SERVED_FROM_GROUP,
    SERVED_FROM_STREAM,

    // Retention stops at a replica's position; see RetentionRules.
    KEPT_FOR_CONNECTED_REPLICA,
    KEPT_FOR_GRACE,

    AOF_REWRITE("writing a new AOF base"),
    POSTPONED_REWRITE,
    FULL_DISK("AOF journal: DISK_FULL"),
    FAILED_AOF("AOF journal: FAILED"),
    NO_DESCRIPTORS("AOF journal: NO_DESCRIPTORS"),
    RENEWED_AOF("started a new AOF"),
    TORN_TAIL("truncated a torn tail"),
    HOLE_IN_A_VALUE("the command at offset"),
    CORRUPT_FILE("is corrupt ("),
    BASE_FOR_REDIS("so that Redis can load"),
    DELAYED_REPLICA("delayed apply starts"),
    REPAIR("The AOF is repaired"),
    REFUSED_SHUTDOWN("can't exit"),
    BACKLOG_RESYNC("(IN_BACKLOG)"),
    AOF_RESYNC("(IN_LOG)"),
    FALL_FROM_BACKLOG("fell behind the backlog"),
    BREAK_IN_BASE_HEADER("in a base's HEADER"),
    BREAK_IN_BASE("in a base's BODY"),
    BREAK_IN_LAST_CHECKSUM("in a base's LAST_CHECKSUM"),
    RESUMED_BASE("Resuming at byte"),
    /** {@link ResumptionRules} records these four cases of a base that is both written and sent. */
    BREAK_IN_GROWING_BASE,
    FAILURE_OF_GROWING_BASE,
    RESUMED_GROWING_BASE,
    RESUMED_BASE_THAT_HAS_GROWN,
    REFUSED_RESUMPTION("it cannot resume the base"),
    FULL_SYNC_AFTER_RETENTION("(BEFORE_LOG)"),
    FULL_SYNC_FROM_MEMORY("snapshot for a full sync to memory"),
    FREE_SPACE_LIMIT("loses its position at offset"),
    STALE_REPLICA("master_data_stale"),
    /**
     * A connected replica was more than 2 s behind its master, and did not underreport that lag.
     * {@link AgeBounds} records this case.
     */
    AGE_OF_OLD_DATA,
    REPLACED_DATASET("keys that its full sync replaces"),
    ROLLBACK("which the master never had"),
    BASE_FIRST("were not executed"),
    NEW_BASE_FIRST("(NEW_BASE_FIRST)"),
    CLOSED_GAP("has fetched all that it had missed"),
    INCOMPLETE_GAP("of what it had missed"),
    PROMOTION_IN_A_CHAIN,
    // See TimeoutRules, SlowSync and SlowClients.
    TIMEOUT_OF_A_REPLICA,
    TIMEOUT_OF_A_TRANSFER,
    TIMEOUT_OF_A_MASTER,
    SLOW_FULL_SYNC,
    SLOW_CATCH_UP,
    SLOW_REQUEST,
    SLOW_REPLIES,
    IDLE_CLIENT_CLOSED,
    FAILOVER("FAILOVER completed");

    private final String marker;

    /** A mechanism without a marker, which the class that sees it adds. */
    Mechanism() {
      this("no trace");
    }

    Mechanism(String marker) {
      this.marker = marker;
    }
  }

  private final Set<Mechanism> reached = EnumSet.noneOf(Mechanism.class);

  private final Tally tally;

  Coverage() {
    this(new Tally());
  }

  /**
   * Creates an empty coverage record.
   *
   * @param tally counts how often each check runs or is skipped
   */
  Coverage(Tally tally) {
    this.tally = tally;
  }

  Tally tally() {
    return tally;
  }

  Set<Mechanism> reached() {
    return reached;
  }

  void add(Mechanism mechanism) {
    reached.add(mechanism);
  }

  void record(String logLine) {
    Stream.of(Mechanism.values())
        .filter(each -> logLine.contains(each.marker))
        .forEach(reached::add);
  }

  void record(Info info) {
    Stream.of(Mechanism.values())
        .filter(each -> !info.is(each.marker, "") && !info.is(each.marker, "0"))
        .forEach(reached::add);
    String policy = info.text("maxmemory_policy");
    if (!info.is("evicted_keys", "0") && policy.contains("-")) {
      add(
          policy.startsWith("allkeys")
              ? Mechanism.EVICTION_OF_ANY_KEY
              : Mechanism.EVICTION_OF_VOLATILE_KEY);
      add(
          switch (policy.substring(policy.indexOf('-') + 1)) {
            case "lru", "lrm" -> Mechanism.EVICTION_BY_AGE;
            case "lfu" -> Mechanism.EVICTION_BY_FREQUENCY;
            default -> Mechanism.EVICTION_BY_CHANCE_OR_TTL;
          });
    }
  }
}

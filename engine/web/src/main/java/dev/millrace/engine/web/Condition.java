package dev.millrace.engine.web;

import java.time.Duration;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the {@link Verdict} can report, with its remedy. Each condition but the notes is the rule of
 * the same name in {@code docs/alerts.yml}; {@code VerdictTest} holds the two together.
 */
enum Condition {
  TWO_MASTERS(
      Severity.CRITICAL,
      0,
      "Keep clients away from the former master, and make it a replica of the promoted standby. See"
          + " \"When the first site returns\" in docs/standby.md."),
  MASTER_REFUSES_WRITES(Severity.CRITICAL, 1, "Remove that cause. See docs/troubleshooting.md."),
  OUT_OF_MEMORY(
      Severity.CRITICAL,
      0,
      "Raise maxmemory, or delete keys: a volatile-* policy evicts only those with a TTL. If maxmemory is not reached, the clients' error names the limit."),
  AOF_WRITE_FAILING(
      Severity.CRITICAL, 0, "Free space on the volume, or repair the disk. See the server log."),
  AOF_NEEDS_REPAIR(
      Severity.CRITICAL,
      1,
      "Do not restart before a new base is written. If no rewrite runs, run BGREWRITEAOF, and check the disk."),
  FSYNC_HANGS(Severity.CRITICAL, 0, "Check the disk, or fail over to a replica."),
  REPLICA_STUCK(
      Severity.CRITICAL,
      0,
      "Read repl_stuck_reason in INFO replication, and follow \"A replica is stuck\" in docs/troubleshooting.md."),
  CLUSTER_DOWN(
      Severity.CRITICAL,
      1,
      "Start the failed master that CLUSTER NODES shows, or fail over to its replica. Assign slots that have no master."),
  SENTINEL_MASTER_DOWN(
      Severity.CRITICAL,
      2,
      "Start it, unless a failover is under way. If it runs, check the network and auth-pass. The recent events say what prevents a failover."),
  SENTINEL_NO_QUORUM(
      Severity.CRITICAL, 2, "Start the other Sentinels, and check that they can reach each other."),
  NO_LEADER(Severity.CRITICAL, 1, "Start a majority of the voters, and an in-sync node."),
  NO_NODE_TO_SPARE(Severity.CRITICAL, 5, "Bring back the nodes that are out of sync, or add one."),
  NO_VOTER_TO_SPARE(
      Severity.CRITICAL, 5, "Start the voters that are down, and run at least three."),

  MASTER_LINK_DOWN(
      Severity.WARNING,
      2,
      "Check the master, the network and masterauth. master_link_down_reason in INFO replication gives the cause."),
  REPLICA_DIFFERS(
      Severity.WARNING,
      5,
      "Send clients elsewhere until it has had a full sync. If it takes none, its server log says why: see \"A replica repairs itself\" in docs/reference/full-sync.md."),
  REPLICA_RETURN_STALLED(Severity.WARNING, 5, "Check the link, and the master's server log."),
  REPLICA_STALE(Severity.WARNING, 5, Condition.LAG_REMEDY),
  REPLICA_LAGGING(Severity.WARNING, 5, Condition.LAG_REMEDY),
  REPLICA_DATA_STALE(
      Severity.WARNING, 2, "Let it catch up before a failover, which would lose what it lacks."),
  REPLICA_NOT_CATCHING_UP(Severity.WARNING, 10, Condition.LAG_REMEDY),
  LAGGING_REPLICA_AT_RISK(
      Severity.WARNING, 1, "Free space on this server's volume, or speed the replica up."),
  ABSENT_REPLICA_AT_RISK(Severity.WARNING, 1, "Bring it back, or raise that limit now."),
  ABSENT_REPLICA_LOST(
      Severity.WARNING, 1, "Start it, or remove it with MILLRACE FORGET if it will not return."),
  REPLICA_LACKS_HISTORY(
      Severity.WARNING,
      30,
      "Let it fetch the history before a planned failover. log_fetch_state and log_fetch_reason in INFO replication say what prevents that."),
  SENTINEL_NO_CANDIDATE(
      Severity.WARNING, 2, "Add a replica, or remove the obstacle that is listed below."),
  COPIES_OUT_OF_SYNC(
      Severity.WARNING,
      5,
      "Bring each back, or remove it for good with MILLRACE CONSENSUS FORGET."),
  VOTER_NOT_READY(Severity.WARNING, 1, "Start the other voters, and check the server log."),
  NOT_READY(Severity.WARNING, 5, "Send clients elsewhere until that has ended."),
  MEMORY_NEAR_LIMIT(
      Severity.WARNING,
      5,
      "Raise maxmemory, delete keys, or choose a maxmemory-policy that evicts."),
  REJECTS_CONNECTIONS(
      Severity.WARNING, 0, "Raise maxclients, or find the clients that leak connections."),
  CERTIFICATE_EXPIRING(
      Severity.WARNING,
      5,
      "Renew it, and load it with CONFIG SET. INFO server shows which kind it is."),
  SNAPSHOT_FAILING(Severity.WARNING, 1, "Check the free space. The server log gives the cause."),
  AOF_IN_DOUBT(Severity.WARNING, 0, "Run millrace aof verify, which says what to do."),
  AOF_FILE_BAD(Severity.WARNING, 0, "Check the disk. The server log names the file."),
  WRITES_WAIT_FOR_DISK(Severity.WARNING, 5, "Use a faster disk, or write less."),
  CONSUMER_GROUP_LAGGING(
      Severity.WARNING, 5, "Start or add consumers, or delete the group with XGROUP DESTROY."),
  RETENTION_TOO_SHORT(
      Severity.WARNING,
      15,
      "Raise aof-retention-size, and check the free space. millrace check --outage computes both sizes."),

  REPLICA_RETURNING(Severity.NOTE, 0, ""),
  REPLICA_ABSENT(
      Severity.NOTE, 0, "Bring it back, or remove it with MILLRACE FORGET if it will not return."),
  INSTANCE_DOWN(
      Severity.NOTE, 0, "Start it. If it is gone for good, run SENTINEL RESET on each Sentinel."),
  INSTANCE_BEHIND(Severity.NOTE, 0, "Unless it is delayed on purpose, see its own status page."),
  SENTINEL_TILT(Severity.NOTE, 0, "If this recurs, check its clock and its CPU quota.");

  /** From the most urgent. A note is not a fault, and has no alert. */
  enum Severity {
    CRITICAL,
    WARNING,
    NOTE;

    String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private static final String LAG_REMEDY =
      "If it does not catch up, give it a faster link or machine, set repl-compression on it, or write less.";

  final Severity severity;

  /** The alert's {@code for}: how long the condition holds before the alert fires. */
  final Duration alertDelay;

  final String remedy;

  Condition(Severity severity, int alertDelayMinutes, String remedy) {
    this.severity = severity;
    this.alertDelay = Duration.ofMinutes(alertDelayMinutes);
    this.remedy = remedy;
  }

  /** The name of the rule, such as {@code MillraceReplicaStuck}; empty for a note. */
  String alert() {
    return severity == Severity.NOTE
        ? ""
        : Stream.of(name().split("_"))
            .map(word -> word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT))
            .collect(Collectors.joining("", "Millrace", ""));
  }
}

package dev.millrace.engine.web;

import static dev.millrace.engine.web.Condition.ABSENT_REPLICA_AT_RISK;
import static dev.millrace.engine.web.Condition.ABSENT_REPLICA_LOST;
import static dev.millrace.engine.web.Condition.CONSUMER_GROUP_LAGGING;
import static dev.millrace.engine.web.Condition.LAGGING_REPLICA_AT_RISK;
import static dev.millrace.engine.web.Condition.REPLICA_ABSENT;
import static dev.millrace.engine.web.Condition.REPLICA_LAGGING;
import static dev.millrace.engine.web.Condition.REPLICA_RETURNING;
import static dev.millrace.engine.web.Condition.REPLICA_STALE;
import static dev.millrace.engine.web.Condition.RETENTION_TOO_SHORT;
import static dev.millrace.engine.web.Wording.address;
import static dev.millrace.engine.web.Wording.bytes;
import static dev.millrace.engine.web.Wording.duration;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the conditions of this server's replicas and consumer groups, and of their retention.
 *
 * <p>Owned by: http thread.
 */
final class ReaderChecks {
  private static final double LAG_BYTES_MAX = 256e6;
  private static final Duration TIME_LEFT_MIN = Duration.ofMinutes(15);
  private static final Duration RETENTION_MIN = Duration.ofHours(1);

  /** A returning replica may reconnect, and is listed as absent meanwhile. */
  private static final Duration RECONNECTION = Duration.ofSeconds(3);

  /** Shorter than the delay of the alerts on lag, so that a single setback fires none. */
  private final Setbacks setbacks = new Setbacks(Duration.ofMinutes(3));

  void sample(Facts facts) {
    Map<String, Double> catchUpSeconds = new HashMap<>();
    for (ConnectedReplica replica : facts.replicas()) {
      catchUpSeconds.put(address(replica.line()), replica.line().value("catch_up_seconds"));
    }
    setbacks.sample(catchUpSeconds, facts.nowMillis());
  }

  void check(Facts facts, List<Finding> found) {
    InfoReply info = facts.info();
    facts.replicas().forEach(replica -> checkConnected(replica, info, found));
    info.numbered("absent_replica").forEach(replica -> found.add(ofAbsent(replica)));
    for (InfoReply group : info.groups()) {
      if (group.value("behind_bytes") > LAG_BYTES_MAX) {
        String name = DisplayName.of(group.text("name"));
        String text =
            "The consumer group %s is %s behind."
                .formatted(name, bytes(group.value("behind_bytes")));
        found.add(new Finding(CONSUMER_GROUP_LAGGING, text).about(name));
      }
    }
    double coveredSeconds = info.value("log_retention_seconds");
    boolean isAofInMemory = info.is("aof_enabled", "0") && info.is("log_retention_bytes", "0");
    if (isBelow(coveredSeconds, RETENTION_MIN) && !isAofInMemory) {
      // On a new server, the forecast is too short after a burst.
      found.add(
          new Finding(
                  RETENTION_TOO_SHORT,
                  "In its busiest stretch, the AOF covers an outage of only %s."
                      .formatted(duration(coveredSeconds)))
              .expectedIf(true));
    }
  }

  private void checkConnected(ConnectedReplica replica, InfoReply info, List<Finding> found) {
    InfoReply line = replica.line();
    String name = address(line);
    double unacknowledged = info.value("master_repl_offset") - line.value("offset");
    boolean isReturningWell = replica.isFetching() && !setbacks.hasRecent(name);
    if (replica.isStale() && !isReturningWell) {
      found.add(lag(REPLICA_STALE, replica));
    }
    if (replica.isFollowing() && !isReturningWell && unacknowledged > LAG_BYTES_MAX) {
      found.add(lag(REPLICA_LAGGING, replica));
    }
    if (isBelow(line.value("left_seconds"), TIME_LEFT_MIN)) {
      String text =
          "The lagging replica %s will be disconnected and need a full sync in about %s."
              .formatted(name, duration(line.value("left_seconds")));
      found.add(
          new Finding(LAGGING_REPLICA_AT_RISK, text).about(name).expectedIf(replica.isSettling()));
    }
    if (replica.isServer() && (line.has("returning") || !replica.isOnline())) {
      String phase =
          switch (line.text("returning")) {
            case "loading" -> "is returning, step 1 of 2: it loads the base";
            case "fetching" ->
                "is returning, step 2 of 2: it follows the stream, and fetches the history";
            default -> "gets a full sync";
          };
      found.add(
          new Finding(REPLICA_RETURNING, "The replica " + name + " " + phase + ".").about(name));
    }
  }

  private static Finding lag(Condition condition, ConnectedReplica replica) {
    InfoReply line = replica.line();
    double catchUpSeconds = line.value("catch_up_seconds");
    String text =
        "The replica %s is %s and %s behind, and %s."
            .formatted(
                address(line),
                bytes(line.value("lag_bytes")),
                duration(line.value("lag_seconds")),
                catchUpSeconds < 0
                    ? "is not gaining"
                    : "catches up in about " + duration(catchUpSeconds));
    return new Finding(condition, text).about(address(line)).expectedIf(replica.isSettling());
  }

  private static Finding ofAbsent(InfoReply line) {
    String name = address(line);
    String away =
        "The replica %s has been away for %s, and "
            .formatted(name, duration(line.value("absent_seconds")));
    if (line.is("state", "lost")) {
      return new Finding(ABSENT_REPLICA_LOST, away + "will need a full sync.").about(name);
    }
    double leftSeconds = line.value("left_seconds");
    String limit = line.is("setting", "") ? "the free disk space" : line.text("setting");
    String outlook =
        leftSeconds < 0
            ? "can resume."
            : "can resume for about %s more, limited by %s."
                .formatted(duration(leftSeconds), limit);
    return new Finding(
            isBelow(leftSeconds, TIME_LEFT_MIN) ? ABSENT_REPLICA_AT_RISK : REPLICA_ABSENT,
            away + outlook)
        .about(name)
        .expectedIf(isBelow(line.value("absent_seconds"), RECONNECTION));
  }

  /** INFO has -1 for a time without a limit. */
  private static boolean isBelow(double seconds, Duration limit) {
    return seconds >= 0 && seconds < limit.toSeconds();
  }
}

package dev.millrace.engine.web;

import static dev.millrace.engine.web.Condition.MASTER_LINK_DOWN;
import static dev.millrace.engine.web.Condition.REPLICA_DATA_STALE;
import static dev.millrace.engine.web.Condition.REPLICA_DIFFERS;
import static dev.millrace.engine.web.Condition.REPLICA_LACKS_HISTORY;
import static dev.millrace.engine.web.Condition.REPLICA_NOT_CATCHING_UP;
import static dev.millrace.engine.web.Condition.REPLICA_RETURNING;
import static dev.millrace.engine.web.Condition.REPLICA_RETURN_STALLED;
import static dev.millrace.engine.web.Condition.REPLICA_STUCK;
import static dev.millrace.engine.web.Wording.address;
import static dev.millrace.engine.web.Wording.bytes;
import static dev.millrace.engine.web.Wording.duration;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Finds the conditions of a server that follows a master.
 *
 * <p>Owned by: http thread.
 */
final class ReplicaChecks {
  private static final double STALLED_BYTES_PER_SECOND = 1000;
  private static final String SELF = "";

  private final RecentGrowth received =
      new RecentGrowth("total_net_repl_input_bytes", Duration.ofMinutes(2));
  private final Setbacks setbacks = new Setbacks(Duration.ofMinutes(5));

  /** Whether the server is loading, or is a replica whose first connection has not failed yet. */
  static boolean isStarting(InfoReply info) {
    return info.is("loading", "1")
        || info.is("master_sync_in_progress", "1")
        || (info.is("master_link_was_up", "0") && !info.has("master_link_down_reason"));
  }

  void sample(Facts facts) {
    received.sample(facts);
    setbacks.sample(Map.of(SELF, facts.info().value("master_catch_up_seconds")), facts.nowMillis());
  }

  void check(InfoReply info, List<Finding> found) {
    if (info.is("repl_stuck", "1")) {
      found.add(
          new Finding(
              REPLICA_STUCK, "This replica has stopped at a command that it cannot execute."));
    }
    if (info.is("repl_differs", "1")) {
      found.add(
          new Finding(
              REPLICA_DIFFERS,
              "A write of its master failed on this replica, so its data differs."));
    }
    if (info.is("repl_skip_state", "loading")) {
      checkBase(info, found);
    } else if (info.has("master_host")) {
      checkLink(info, found);
      checkAge(info, found);
      checkHistory(info, found);
    }
  }

  private void checkBase(InfoReply info, List<Finding> found) {
    found.add(
        new Finding(
            REPLICA_RETURNING,
            "This replica is returning, step 1 of 2: it loads its master's base." + rest(info)));
    if (received.perSecond() < STALLED_BYTES_PER_SECOND) {
      found.add(
          new Finding(
                  REPLICA_RETURN_STALLED, "Next to nothing has arrived in the last two minutes.")
              .expectedIf(true));
    }
  }

  private static void checkLink(InfoReply info, List<Finding> found) {
    if (!info.is("master_link_status", "up")) {
      String master = address(info.text("master_host"), info.text("master_port"));
      found.add(
          new Finding(MASTER_LINK_DOWN, "This replica has no link to its master " + master + ".")
              .expectedIf(isStarting(info) || isFetching(info)));
    }
  }

  private void checkAge(InfoReply info, List<Finding> found) {
    if (!info.is("master_data_stale", "1")) {
      return;
    }
    double catchUpSeconds = info.value("master_catch_up_seconds");
    if (!isFetching(info)) {
      double ageMillis = info.value("master_data_age_ms");
      String age =
          ageMillis < 0 ? "of unknown age" : "up to " + duration(ageMillis / 1000) + " old";
      String outlook =
          catchUpSeconds > 0 ? " It catches up in about " + duration(catchUpSeconds) + "." : "";
      found.add(
          new Finding(REPLICA_DATA_STALE, "The data of this replica is " + age + "." + outlook)
              .expectedIf(isStarting(info)));
    }
    boolean isGaining = catchUpSeconds != -1;
    if (info.is("master_link_status", "up")
        && (!isGaining || (isFetching(info) && setbacks.hasRecent(SELF)))) {
      String text =
          isGaining
              ? "This replica is stale. It gains on its master now, but has done so for less than 5 minutes."
              : "This replica is stale, and does not gain on its master.";
      found.add(
          new Finding(REPLICA_NOT_CATCHING_UP, text)
              .expectedIf(isStarting(info) || isFetching(info)));
    }
  }

  private static void checkHistory(InfoReply info, List<Finding> found) {
    if (isFetching(info)) {
      found.add(
          new Finding(
              REPLICA_RETURNING,
              "This replica is returning, step 2 of 2: it follows its master, and fetches the history."
                  + rest(info)));
    } else if (info.is("log_covers_replicas", "0") && info.value("slave_priority") > 0) {
      found.add(
          new Finding(
                  REPLICA_LACKS_HISTORY,
                  "If this replica were promoted, one that is absent or lags would need a full sync.")
              .expectedIf(true));
    }
  }

  private static boolean isFetching(InfoReply info) {
    return info.is("repl_skip_state", "fetching");
  }

  private static String rest(InfoReply info) {
    double leftBytes = info.value("repl_skip_left_bytes");
    double seconds = info.value("repl_skip_left_seconds");
    return leftBytes > 0
        ? " Left: " + bytes(leftBytes) + (seconds >= 0 ? ", about " + duration(seconds) : "") + "."
        : "";
  }
}

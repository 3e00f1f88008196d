package dev.millrace.engine.web;

import dev.millrace.engine.command.Pauses;
import dev.millrace.engine.command.Pauses.Reason;
import dev.millrace.engine.plugin.OwnCommands;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.replication.role.LinkStatus;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Decides whether this server is ready for clients, using the same checks that would refuse their
 * commands.
 *
 * <p>Runs on: executor thread.
 */
final class Readiness {
  /**
   * INFO values that mean "not ready", with the reason to report. The server may still accept
   * commands, but its data is missing or about to change.
   */
  private static final Map<String, String> UNREADY_FIELDS =
      Map.of(
          "loading:1", "The server is loading its data",
          "aof_last_write_status:err", "The AOF cannot be written; see the server log",
          "master_sync_in_progress:1", "This replica is receiving a full sync",
          "repl_stuck:1", "This replica is stuck; see repl_stuck_reason in INFO",
          "voter_ready:0", "This voter cannot vote; see voter_state in INFO");

  private static final String IN_SYNC = "consensus_in_sync";

  /** A disk wait longer than this counts as unavailability. */
  private static final long DISK_MICROS_MAX = 5_000_000;

  /** What the server must be ready for. */
  enum Purpose {
    READS,
    WRITES,
    /**
     * Ready to take over if another server stops. A rolling update waits for this state before it
     * stops the next server.
     */
    MEMBERSHIP
  }

  private final PluginContext server;

  Readiness(PluginContext server) {
    this.server = server;
  }

  /** Why the server is not ready; empty if it is. */
  Optional<String> unreadyReason(Purpose purpose, InfoReply info, InfoReply cluster) {
    if (purpose == Purpose.WRITES && !server.config().mode().hasDataset()) {
      return Optional.of("This is a Sentinel or a voter: it holds no data.");
    }
    OwnCommands commands = server.commands();
    // Check whether typical commands would be refused. PING reveals a MISCONF error. DEL stands for
    // writes, because it is allowed even at maxmemory: a full server must count as ready, or
    // clients could not reach it to free memory.
    List<String> probes =
        switch (purpose) {
          case READS -> List.of("get", "ping");
          case WRITES -> List.of("get", "ping", "del");
          // Do not test GET in consensus mode, where even a healthy follower refuses reads.
          case MEMBERSHIP -> info.has(IN_SYNC) ? List.of("ping") : List.of("get", "ping");
        };
    return checkFields(info)
        .or(() -> missingAof(info))
        .or(() -> clusterFault(cluster))
        .or(() -> probes.stream().map(commands::refusal).filter(Objects::nonNull).findFirst())
        .or(() -> checkReplica(purpose))
        .or(() -> checkClusterReplica(cluster))
        .or(() -> purpose == Purpose.MEMBERSHIP ? checkMember(info) : Optional.empty())
        .or(() -> delay(purpose, info));
  }

  static Optional<String> checkFields(InfoReply info) {
    // This phase of a partial resync also has master_sync_in_progress:1.
    if (info.text("repl_skip_state").equals("loading")) {
      return Optional.of("This replica is loading its master's base (repl_skip_state:loading).");
    }
    return info.fields().entrySet().stream()
        .map(field -> field.getKey() + ":" + field.getValue())
        .filter(UNREADY_FIELDS::containsKey)
        .findFirst()
        .map(field -> UNREADY_FIELDS.get(field) + " (" + field + ").");
  }

  /** A failed rewrite matters here only if it was to be the AOF's first. */
  private Optional<String> missingAof(InfoReply info) {
    return info.text("aof_last_bgrewrite_status").equals("err")
            && server.config().persistence.appendonly.value()
            && server.replication().durableOffset() < 0
        ? Optional.of("The AOF could not be turned on; see the server log.")
        : Optional.empty();
  }

  /**
   * If the cluster is down and the cause is known, returns a CLUSTERDOWN message with that cause.
   * The node then counts as not ready, even if it is configured to allow reads while the cluster is
   * down.
   */
  static Optional<String> clusterFault(InfoReply cluster) {
    return cluster.has("cluster_fault") && !cluster.text("cluster_state").equals("ok")
        ? Optional.of("CLUSTERDOWN " + cluster.text("cluster_fault") + ".")
        : Optional.empty();
  }

  static Optional<String> checkClusterReplica(InfoReply cluster) {
    return cluster.has("cluster_replica_syncing")
        ? Optional.of("This replica has not caught up with its master yet, and cannot replace it.")
        : Optional.empty();
  }

  static Optional<String> checkMember(InfoReply info) {
    if (info.text(IN_SYNC).equals("0")) {
      return Optional.of(
          "This node is neither a working leader nor an in-sync replica (consensus_state:"
              + info.text("consensus_state")
              + ").");
    }
    if (info.text("master_link_status").equals("down")) {
      return Optional.of("This replica has no link to its master.");
    }
    // Check the age of the data only outside consensus mode. In consensus mode, the in-sync check
    // above has already shown that the node is up to date.
    return info.text("master_data_stale").equals("1") && !info.has(IN_SYNC)
        ? Optional.of(
            "This replica lags by more than replica-max-staleness (master_data_age_ms:"
                + info.text("master_data_age_ms")
                + ").")
        : Optional.empty();
  }

  /**
   * Returns why commands would be delayed, by a client pause or a slow disk; empty if they would
   * not.
   */
  private Optional<String> delay(Purpose purpose, InfoReply info) {
    Pauses pauses = server.clients().pauses();
    long now = server.clock().getAsLong();
    Reason pause = purpose == Purpose.WRITES ? pauses.ofWrites(now) : pauses.ofReads(now);
    if (pause != Reason.NONE) {
      return Optional.of(
          pause == Reason.CLIENT_PAUSE
              ? "Clients are paused by CLIENT PAUSE."
              : "Writes are paused for a failover or a shutdown.");
    }
    boolean repliesWait = server.config().persistence.appendfsync.text().equals("always");
    if ((repliesWait && exceedsDiskLimit(info, "aof_current_fsync_microseconds"))
        || (purpose == Purpose.WRITES
            && exceedsDiskLimit(info, "write_stall_current_microseconds"))) {
      return Optional.of("Clients have been waiting for the disk for more than 5 s.");
    }
    return Optional.empty();
  }

  private static boolean exceedsDiskLimit(InfoReply info, String field) {
    return info.has(field) && info.number(field) > DISK_MICROS_MAX;
  }

  private Optional<String> checkReplica(Purpose purpose) {
    LinkStatus link = server.role().link();
    if (link != null && purpose == Purpose.WRITES) {
      return Optional.of("This server is a replica.");
    }
    return link != null && !link.isConnected() && server.replication().offset() == 0
        ? Optional.of("This replica has no data yet: it has never synced with its master.")
        : Optional.empty();
  }
}

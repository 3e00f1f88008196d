package dev.millrace.engine.following.link;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.admin.info.ReplicationStatus;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.promotion.LostDataRule;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A master's current and previous replication IDs. A replica asks for them before PSYNC. If the
 * replica has writes that the master lacks, the IDs show where the two diverged. Redis and Valkey
 * report one previous ID in INFO; Millrace reports all previous IDs through {@code MILLRACE
 * HISTORY}.
 *
 * @param history the master's replication IDs
 * @param oldestOffset the oldest offset that the master can serve
 * @param offset the master's current offset
 * @param isReplica whether the master is itself a replica; if so, an offset below ours may just be
 *     lag
 */
public record MasterHistory(
    ReplicationHistory history, long oldestOffset, long offset, boolean isReplica) {
  private static final Logger LOG = LoggerFactory.getLogger(MasterHistory.class);

  /** Number of replication IDs that INFO reports. */
  private static final int IDS_IN_INFO = 2;

  /** Callbacks that run before PSYNC, on the master link thread. */
  public interface Reader {
    /**
     * Checks the master before PSYNC. The implementation may send commands on the connection.
     *
     * @return the master's history, or null to request the local position
     * @throws IOException if we must not sync yet; the link then reconnects later
     */
    default @Nullable MasterHistory vet(
        MasterLink link, MasterLink.Position local, MasterConnection connection)
        throws IOException, InterruptedException {
      return null;
    }

    /**
     * Chooses the replication ID and offset to request in PSYNC, given the master's history. If we
     * have writes that the master lacks, this method first rolls back to the divergence point,
     * which may take a long time.
     *
     * @param local our current position
     * @return the position to request, or null to retry later
     * @throws IOException if we must not sync yet; the link then reconnects later
     */
    MasterLink.@Nullable Position choosePosition(
        MasterLink link, MasterLink.Position local, MasterHistory master)
        throws IOException, InterruptedException;
  }

  /** Determines the position to request in PSYNC; null means retry later. */
  static MasterLink.@Nullable Position psyncPosition(
      MasterConnection connection, MasterLink link, MasterLink.Follower follower)
      throws IOException, InterruptedException {
    MasterLink.Position local = follower.position(link);
    if (link.asksForFailover()) {
      return local;
    }
    MasterHistory masterHistory = follower.vet(link, local, connection);
    return masterHistory == null ? local : follower.choosePosition(link, local, masterHistory);
  }

  /** Stands in for the history of a master that has revealed only its current ID. */
  public static MasterHistory ofId(ReplicationId id) {
    return new MasterHistory(
        ReplicationHistory.ofMaster(id), Long.MAX_VALUE, Long.MAX_VALUE, false);
  }

  /** The IDs of a replica that continues this master's stream from {@code end}. */
  public ReplicationHistory adoptedBy(ReplicationHistory replicas, long end) {
    boolean hasOnlyItsId = offset == Long.MAX_VALUE;
    return hasOnlyItsId ? replicas.adopt(history, end) : replicas.adoptReported(history, end);
  }

  /** Returns a copy with more complete replication IDs. */
  public MasterHistory with(ReplicationHistory completed) {
    return new MasterHistory(completed, oldestOffset, offset, isReplica);
  }

  /** The master's dataset, with this many keys, as the {@link LostDataRule} takes it. */
  public LostDataRule.Dataset dataset(long keys) {
    return new LostDataRule.Dataset(history, offset, keys);
  }

  /**
   * Queries the master's history.
   *
   * @return null if the master does not report it, or has no usable replication stream yet
   */
  public static @Nullable MasterHistory query(MasterConnection connection) throws IOException {
    Map<String, String> fields = connection.requestInfo("replication");
    if (fields.isEmpty()) {
      LOG.info(
          "Cannot read the master's replication IDs from INFO; if this replica has"
              + " diverged it needs a full sync");
      return null;
    }
    MasterHistory reported = of(fields);
    if (reported == null || number(fields, ReplicationStatus.IDS_FIELD) <= IDS_IN_INFO) {
      return reported;
    }
    ReplicationHistory all =
        ReplicationHistory.parse(connection.requestLines("MILLRACE", "HISTORY"));
    return all == null
        ? reported
        : new MasterHistory(all, reported.oldestOffset, reported.offset, reported.isReplica);
  }

  /**
   * Parses the INFO fields; returns null if they are invalid, or if the master is a replica whose
   * link is down.
   */
  static @Nullable MasterHistory of(Map<String, String> fields) {
    ReplicationId id = ReplicationId.tryParse(fields.getOrDefault("master_replid", ""));
    long offset = number(fields, "master_repl_offset");
    boolean isReplica = "slave".equals(fields.get("role"));
    if (id == null || offset < 0 || (isReplica && !"up".equals(fields.get("master_link_status")))) {
      return null;
    }
    String second = fields.getOrDefault("master_replid2", "");
    ReplicationHistory history =
        ReplicationHistory.ofInfo(id, second, number(fields, "second_repl_offset"));
    return new MasterHistory(history, oldestOffset(fields), offset, isReplica);
  }

  /**
   * Returns the oldest offset that the master can serve, from its backlog or (for Millrace) from
   * its AOF.
   */
  private static long oldestOffset(Map<String, String> fields) {
    long memory = number(fields, "repl_backlog_first_byte_offset") - 1;
    long log = number(fields, "log_first_byte_offset") - 1;
    long held = memory < 0 ? log : log < 0 ? memory : Math.min(memory, log);
    return held < 0 ? Long.MAX_VALUE : held;
  }

  static long number(Map<String, String> fields, String name) {
    String text = fields.getOrDefault(name, "");
    return text.matches("\\d{1,18}") ? Long.parseLong(text) : -1;
  }
}

package dev.millrace.engine.following.link;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationHistory.Earlier;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.admin.info.ReplicationStatus;
import dev.millrace.engine.promotion.LostDataRule;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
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
    Map<String, String> fields = connection.requestInfo();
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
    ReplicationHistory all = historyOf(connection.requestLines("MILLRACE", "HISTORY"));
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
    ReplicationId second = ReplicationId.tryParse(fields.getOrDefault("master_replid2", ""));
    // second_repl_offset is the first byte that no longer belongs to the previous ID. Redis counts
    // that position from 1 and we count from 0, so subtract 1.
    long shared = number(fields, "second_repl_offset") - 1;
    List<Earlier> earlier =
        second == null || shared < 0 || second.equals(id)
            ? List.of()
            : List.of(new Earlier(second, shared));
    ReplicationHistory history = new ReplicationHistory(id, earlier, false);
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

  /**
   * Parses the reply to {@code MILLRACE HISTORY}: ID/offset pairs, starting with the current ID.
   *
   * @return null if it is malformed
   */
  static @Nullable ReplicationHistory historyOf(List<String> lines) {
    List<Earlier> all = new ArrayList<>();
    for (int i = 0; i + 1 < lines.size(); i += 2) {
      ReplicationId id = ReplicationId.tryParse(lines.get(i));
      String offset = lines.get(i + 1);
      if (id == null || !offset.matches("\\d{1,18}")) {
        return null;
      }
      all.add(new Earlier(id, Long.parseLong(offset)));
    }
    if (all.isEmpty() || all.size() > ReplicationHistory.EARLIER_MAX + 1) {
      return null;
    }
    ReplicationId current = all.removeFirst().id();
    boolean isRepeated = all.stream().anyMatch(one -> one.id().equals(current));
    return isRepeated ? null : new ReplicationHistory(current, all, false);
  }
}

package dev.millrace.engine.following.link;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationHistory.Earlier;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.admin.info.ReplicationStatus;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a master tells of its stream before it is asked for it, so that a replica which is ahead
 * finds where the two part. A stock server tells of one ID before its own, in INFO; one of ours of
 * all it has had, by {@code MILLRACE HISTORY}.
 *
 * @param history the IDs of its stream
 * @param heldFrom from which offset on it can send it
 * @param offset where it ends
 * @param isReplica whether it follows another master, and so may only be behind
 */
public record MasterHistory(
    ReplicationHistory history, long heldFrom, long offset, boolean isReplica) {
  private static final Logger LOG = LoggerFactory.getLogger(MasterHistory.class);

  /** How many IDs INFO itself tells. */
  private static final int IDS_IN_INFO = 2;

  /** Who makes use of it. Called on the link's thread. */
  public interface Reader {
    /**
     * May send requests of its own before PSYNC.
     *
     * @throws IOException with the reason if the link is to try again later
     */
    default void vet(MasterLink link, MasterLink.Position here, MasterConnection open)
        throws IOException, InterruptedException {}

    /**
     * What is to be asked for of a master with this past: where our stream is ahead of it, it goes
     * back first to where the two part, which may take long.
     *
     * @param here where our stream stands
     * @return null when the master is to be asked again later
     */
    MasterLink.@Nullable Position meet(
        MasterLink link, MasterLink.Position here, MasterHistory master)
        throws InterruptedException;
  }

  /** What is to be asked for of this master; null when that is to be seen later. */
  static MasterLink.@Nullable Position positionBeside(
      MasterConnection open, MasterLink link, MasterLink.Follower follower)
      throws IOException, InterruptedException {
    MasterLink.Position here = follower.position(link);
    if (link.asksForFailover()) {
      return here;
    }
    follower.vet(link, here, open);
    if (here.nothing()) {
      return here;
    }
    MasterHistory past = askedOf(open);
    return past == null ? here : follower.meet(link, here, past);
  }

  /**
   * Asks.
   *
   * @return null where the master does not tell, or has no stream of its own to speak of yet
   */
  public static @Nullable MasterHistory askedOf(MasterConnection open) throws IOException {
    Map<String, String> fields = open.askForInfo();
    if (fields.isEmpty()) {
      LOG.info(
          "Cannot read the master's replication IDs from INFO; if this replica has"
              + " diverged it needs a full sync");
      return null;
    }
    MasterHistory told = of(fields);
    if (told == null || number(fields, ReplicationStatus.IDS_FIELD) <= IDS_IN_INFO) {
      return told;
    }
    ReplicationHistory all = historyOf(open.askForLines("MILLRACE", "HISTORY"));
    return all == null ? told : new MasterHistory(all, told.heldFrom, told.offset, told.isReplica);
  }

  /** What INFO's fields say; null when they make no sense, or its own link is down. */
  static @Nullable MasterHistory of(Map<String, String> fields) {
    ReplicationId id = ReplicationId.tryParse(fields.getOrDefault("master_replid", ""));
    long offset = number(fields, "master_repl_offset");
    boolean isReplica = "slave".equals(fields.get("role"));
    if (id == null || offset < 0 || (isReplica && !"up".equals(fields.get("master_link_status")))) {
      return null;
    }
    ReplicationId second = ReplicationId.tryParse(fields.getOrDefault("master_replid2", ""));
    // Redis counts from 1, and names the first byte that is not shared.
    long shared = number(fields, "second_repl_offset") - 1;
    List<Earlier> earlier =
        second == null || shared < 0 || second.equals(id)
            ? List.of()
            : List.of(new Earlier(second, shared));
    ReplicationHistory history = new ReplicationHistory(id, earlier, false);
    return new MasterHistory(history, heldFrom(fields), offset, isReplica);
  }

  /** A stock server has a backlog only, or none; one of ours a log as well. */
  private static long heldFrom(Map<String, String> fields) {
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
   * What {@code MILLRACE HISTORY} answers: an ID and an offset in turn, the present one first.
   *
   * @return null when it is something else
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
    ReplicationId present = all.removeFirst().id();
    boolean again = all.stream().anyMatch(one -> one.id().equals(present));
    return again ? null : new ReplicationHistory(present, all, false);
  }
}

package dev.millrace.engine.recovery;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationHistory.Earlier;
import dev.millrace.backlog.ReplicationId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The replication IDs and the offset of the dataset in an RDB file (law L5). Redis stores only the
 * current ID. The earlier ones have an aux field of their own, which other programs ignore:
 *
 * <pre>
 *   millrace-earlier-ids   ‹ID›:‹valid up to›,‹ID›:‹valid up to›,…   the newest first
 *   millrace-writes-end    ‹offset›     if only pings and published messages followed that offset
 *   millrace-unsynced      1            unless a replica that had synced has saved the file
 * </pre>
 */
public record RdbHistory(ReplicationHistory history, long offset) {
  public static final String WRITES_END_FIELD = "millrace-writes-end";
  public static final String UNSYNCED_FIELD = "millrace-unsynced";
  private static final String EARLIER_FIELD = "millrace-earlier-ids";
  private static final Pattern ENTRY = Pattern.compile("([0-9a-f]{40}):(\\d{1,18})");

  /** The aux fields that store the earlier IDs; none if there are no such IDs. */
  public static Map<String, String> auxFields(ReplicationHistory history) {
    String entries =
        history.earlier().stream()
            .map(each -> each.id() + ":" + each.validUpTo())
            .collect(Collectors.joining(","));
    return entries.isEmpty() ? Map.of() : Map.of(EARLIER_FIELD, entries);
  }

  /** Reads a file's aux fields; null if they name no replication ID and offset. */
  public static @Nullable RdbHistory of(Map<String, String> aux) {
    ReplicationId id = ReplicationId.tryParse(aux.getOrDefault("repl-id", ""));
    String offsetText = aux.getOrDefault("repl-offset", "");
    if (id == null || !offsetText.matches("\\d{1,18}")) {
      return null;
    }
    long offset = Long.parseLong(offsetText);
    return new RdbHistory(new ReplicationHistory(id, earlier(aux, id, offset), false), offset);
  }

  /**
   * Whether a dump with these aux fields was saved by a replica that had synced, and holds the
   * dataset with this history and offset. Nothing shows that for a base or another program's dump.
   */
  public static boolean isOfSyncedReplica(
      Map<String, String> aux, ReplicationHistory loaded, long offset) {
    RdbHistory saved = of(aux);
    return saved != null
        && loaded.covers(saved.history.id(), offset)
        && "0".equals(aux.get("aof-base"))
        && aux.keySet().stream().anyMatch(name -> name.startsWith("millrace-"))
        && !aux.containsKey(UNSYNCED_FIELD);
  }

  /** The offset from which the dataset in a file with these aux fields had not changed. */
  public long writesEnd(Map<String, String> aux) {
    String text = aux.getOrDefault(WRITES_END_FIELD, "");
    return text.matches("\\d{1,18}") ? Math.min(offset, Long.parseLong(text)) : offset;
  }

  /** A malformed field counts as absent: a forgotten ID costs only a full sync. */
  private static List<Earlier> earlier(Map<String, String> aux, ReplicationId id, long offset) {
    List<Earlier> all = new ArrayList<>();
    for (String text : aux.getOrDefault(EARLIER_FIELD, "").split(",", -1)) {
      Matcher entry = ENTRY.matcher(text);
      if (!entry.matches()
          || entry.group(1).equals(id.toString())
          || all.size() == ReplicationHistory.EARLIER_MAX) {
        return List.of();
      }
      // A replica that catches up knows IDs that are valid beyond its own offset.
      long validUpTo = Math.min(offset, Long.parseLong(entry.group(2)));
      all.add(new Earlier(ReplicationId.parse(entry.group(1)), validUpTo));
    }
    return List.copyOf(all);
  }

  /**
   * Adds the IDs in a master's RDB to those that the master has reported, which its ACL may have
   * limited. The RDB counts only if it is from the master's own history: a base may also be a
   * loaded dump or a restored backup, whose IDs the master has left behind.
   *
   * @param offset the offset that the master announced for the RDB
   */
  public static ReplicationHistory completed(
      ReplicationHistory reported, Map<String, String> aux, long offset) {
    RdbHistory saved = of(aux);
    return saved != null && saved.offset == offset && reported.covers(saved.history.id(), offset)
        ? saved.history.adopt(reported, offset)
        : reported;
  }
}

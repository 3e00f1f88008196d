package dev.millrace.engine.sentinel.watch;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.client.Reply;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * INFO fields that show where a server's data and configuration come from.
 *
 * @param configFile empty if the server has none
 * @param mayBeFromDisk false if the server certainly loaded no keys at startup
 * @param mayHaveLostIds whether a restart may have dropped its replication IDs, because it uses an
 *     AOF or is older than Redis 7
 * @param uptimeMillis the uptime; -1 if not reported
 * @param startedEmpty whether all data is known to have been written since startup
 * @param savesReplacedData whether the server backs up its dataset before another master's data
 *     replaces it
 * @param isPromotedByHand whether it is a master that refuses to be demoted by a Sentinel
 * @param hasMoreIds whether the server has had more replication IDs than the two in INFO
 * @param allIds all of the server's replication IDs, once they have been queried
 */
record Origin(
    String configFile,
    boolean mayBeFromDisk,
    boolean mayHaveLostIds,
    long uptimeMillis,
    boolean startedEmpty,
    boolean savesReplacedData,
    boolean isPromotedByHand,
    boolean hasMoreIds,
    @Nullable ReplicationHistory allIds) {
  static final Origin UNKNOWN = new Origin("", false, false, -1, false, false, false, false, null);

  private static final int IDS_IN_INFO = 2;

  /** Reads the fields of INFO. */
  static Origin read(Map<String, String> fields) {
    boolean loadedNoRdb = "0".equals(fields.get("rdb_last_load_keys_loaded"));
    boolean mayBeFromDisk = !loadedNoRdb || !"0".equals(fields.get("aof_enabled"));
    long ids = Numbers.leading(fields.getOrDefault("master_replids_known", ""));
    String uptime = fields.get("uptime_in_seconds");
    return new Origin(
        fields.getOrDefault("config_file", ""),
        mayBeFromDisk,
        !"0".equals(fields.get("aof_enabled")) || !fields.containsKey("rdb_last_load_keys_loaded"),
        uptime == null ? -1 : Numbers.leading(uptime) * 1000,
        // Whether the server started empty. One replication ID proves that it loaded no AOF,
        // because Millrace adds another ID whenever it loads one.
        !mayBeFromDisk || (loadedNoRdb && ids == 1),
        Numbers.leading(fields.getOrDefault("repl_keep_replaced_datasets", "")) > 0,
        "1".equals(fields.get("promoted_by_hand")),
        ids > IDS_IN_INFO,
        null);
  }

  /** Returns a copy with the IDs from a {@code MILLRACE HISTORY} reply; an error yields none. */
  Origin withHistory(Reply reply) {
    List<Reply> items = reply instanceof Reply.Items(List<Reply> all) ? all : List.of();
    return new Origin(
        configFile,
        mayBeFromDisk,
        mayHaveLostIds,
        uptimeMillis,
        startedEmpty,
        savesReplacedData,
        isPromotedByHand,
        hasMoreIds,
        ReplicationHistory.parse(items.stream().map(Origin::text).toList()));
  }

  private static String text(Reply item) {
    return item instanceof Reply.Number(long offset)
        ? Long.toString(offset)
        : item instanceof Reply.Text(String id) ? id : "";
  }
}

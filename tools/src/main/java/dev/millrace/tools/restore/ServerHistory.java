package dev.millrace.tools.restore;

import dev.millrace.backlog.ReplicationId;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.resp.ErrorReply;
import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.RespConnection;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A server's current and earlier replication IDs.
 *
 * @param validUpTo maps each ID to the last offset that the server reached under that ID
 */
public record ServerHistory(Map<String, Long> validUpTo) {
  /**
   * The replication history that a backup shares with the server.
   *
   * @param id the replication ID to send in PSYNC
   * @param offset where the shared history ends; -1 if there is none
   */
  public record Shared(ReplicationId id, long offset) {}

  /** Reads a server's history, given its INFO replication. */
  public static ServerHistory of(RespConnection server, InfoText info) throws IOException {
    Map<String, Long> validUpTo = new HashMap<>();
    validUpTo.put(info.text("master_replid"), info.number("master_repl_offset"));
    if (!info.text("second_repl_offset").isEmpty()) {
      // second_repl_offset is the position of the first byte after the previous history, counted
      // from 1. Subtract 1 to get the offset at which that history ends.
      validUpTo.putIfAbsent(info.text("master_replid2"), info.number("second_repl_offset") - 1);
    }
    try {
      List<?> all = server.list("MILLRACE", "HISTORY");
      for (int i = 0; i + 1 < all.size(); i += 2) {
        validUpTo.put(all.get(i).toString(), (Long) all.get(i + 1));
      }
    } catch (ErrorReply _) {
      // Redis and Valkey do not have MILLRACE HISTORY. For them, use only the two replication IDs
      // from INFO.
    }
    return new ServerHistory(validUpTo);
  }

  /**
   * Finds the history that the server shares with a {@link Branch}. The branch must have a
   * replication ID.
   */
  public Shared sharedWith(Branch branch) {
    Shared shared = new Shared(branch.ids().lastEntry().getValue(), -1);
    long end = branch.end();
    for (Map.Entry<Long, ReplicationId> earlier : branch.ids().descendingMap().entrySet()) {
      long common = Math.min(end, validUpTo.getOrDefault(earlier.getValue().hex(), -1L));
      if (common > shared.offset) {
        shared = new Shared(earlier.getValue(), common);
      }
      end = earlier.getKey();
    }
    return shared;
  }
}

package dev.millrace.tools.backup;

import dev.millrace.aof.FileTrouble;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.resp.ErrorReply;
import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.RespConnection;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Where a master's stream can continue a backup: at its end, or at the divergence point.
 *
 * @param id the replication ID to ask under
 * @param divergence what a new branch must begin with; null if the branch itself is continued
 */
record Resumption(ReplicationId id, long offset, @Nullable RestorePoint divergence) {

  /** Compares the newest branch with the server's history; null if only a full sync can help. */
  static @Nullable Resumption find(
      BackupDirectory directory, RespConnection server, Consumer<String> report)
      throws IOException {
    InfoText info = server.info("replication");
    List<Branch> branches = directory.branches();
    if (branches.isEmpty() || branches.getLast().ids().isEmpty()) {
      return null;
    }
    Branch branch = branches.getLast();
    Map<String, Long> validUpTo = historyOf(server, info);
    ReplicationId id = branch.ids().lastEntry().getValue();
    if (info.text("role").equals("slave")
        && id.hex().equals(info.text("master_replid"))
        && info.number("master_repl_offset") < branch.end()) {
      throw new IOException("the server is a replica that is behind this backup");
    }
    long shared = -1;
    long end = branch.end();
    for (Map.Entry<Long, ReplicationId> earlier : branch.ids().descendingMap().entrySet()) {
      long common = Math.min(end, validUpTo.getOrDefault(earlier.getValue().hex(), -1L));
      if (common > shared) {
        shared = common;
        id = earlier.getValue();
      }
      end = earlier.getKey();
    }
    if (directory.isContinuable(branch) && (shared == branch.end() || shared < 0)) {
      return new Resumption(id, branch.end(), null);
    }
    if (shared < branch.start()) {
      return null;
    }
    try {
      RestorePoint point = RestorePoint.verified(branch, shared, null);
      return point.base() == null ? null : new Resumption(id, point.offset(), point);
    } catch (IOException e) {
      report.accept("cannot continue the existing backup: " + FileTrouble.of(e));
      return null;
    }
  }

  /** Up to which offset the server's stream is that of each replication ID. */
  private static Map<String, Long> historyOf(RespConnection server, InfoText info)
      throws IOException {
    Map<String, Long> validUpTo = new HashMap<>();
    validUpTo.put(info.text("master_replid"), info.number("master_repl_offset"));
    if (!info.text("second_repl_offset").isEmpty()) {
      // Redis counts from 1, and names the first byte that is not shared.
      validUpTo.putIfAbsent(info.text("master_replid2"), info.number("second_repl_offset") - 1);
    }
    try {
      List<?> all = server.list("MILLRACE", "HISTORY");
      for (int i = 0; i + 1 < all.size(); i += 2) {
        validUpTo.put(all.get(i).toString(), (Long) all.get(i + 1));
      }
    } catch (ErrorReply _) {
      // A stock server knows only the two IDs of INFO.
    }
    return validUpTo;
  }
}

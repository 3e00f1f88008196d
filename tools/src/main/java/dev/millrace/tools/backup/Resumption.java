package dev.millrace.tools.backup;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.backup.target.BackupTarget;
import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.KeepAlive;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.restore.ServerHistory;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The replication ID and offset from which a backup requests a partial resync. This is normally the
 * end of the backup. If the backup holds writes that the master lacks, it is the point up to which
 * both agree.
 *
 * @param id the replication ID to send in PSYNC
 * @param divergence the point at which the backup must start a new {@link Branch}; null to continue
 *     the current one
 */
record Resumption(ReplicationId id, long offset, @Nullable RestorePoint divergence) {

  /**
   * Finds the resume position by comparing the backup with the server's replication history.
   * Returns null if a full sync is needed.
   */
  static @Nullable Resumption find(
      BackupTarget target, RespConnection server, Consumer<String> report) throws IOException {
    InfoText info = server.info("replication");
    List<? extends Branch> branches = target.branches();
    if (branches.isEmpty() || branches.getLast().ids().isEmpty()) {
      return null;
    }
    Branch branch = branches.getLast();
    if (info.text("role").equals("slave")
        && branch.ids().lastEntry().getValue().hex().equals(info.text("master_replid"))
        && info.number("master_repl_offset") < branch.end()) {
      throw new IOException("the server is a replica that is behind this backup");
    }
    ServerHistory history = ServerHistory.of(server, info);
    // Verifying a large backup can take longer than the server's timeout for idle clients.
    try (KeepAlive _ = new KeepAlive(server)) {
      return of(target, branch, history, report);
    }
  }

  /**
   * Returns the position from which the backup can request a partial resync, or null if a full sync
   * is needed.
   *
   * @param branch the backup's newest {@link Branch}
   */
  static @Nullable Resumption of(
      BackupTarget target, Branch branch, ServerHistory history, Consumer<String> report) {
    ServerHistory.Shared common = history.sharedWith(branch);
    ReplicationId id = common.id();
    long shared = common.offset();
    if (target.isContinuable(branch) && (shared == branch.end() || shared < 0)) {
      return new Resumption(id, branch.end(), null);
    }
    if (shared < branch.start()) {
      return null;
    }
    try {
      RestorePoint point = RestorePoint.verified(branch, shared, null);
      return point.base() == null ? null : new Resumption(id, point.offset(), point);
    } catch (IOException e) {
      report.accept("cannot continue the existing backup: " + FileErrors.of(e));
      return null;
    }
  }
}

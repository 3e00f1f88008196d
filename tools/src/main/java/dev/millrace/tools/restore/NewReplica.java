package dev.millrace.tools.restore;

import dev.millrace.aof.check.LogInspector;
import dev.millrace.aof.check.LogTruncation;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.LiveFiles;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.ErrorReply;
import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.RespConnection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Seeds a new replica from a backup. Chooses an offset in the backup from which the master will
 * accept a partial resync.
 *
 * <p>This class predicts the master's answer instead of sending PSYNC, because a refused PSYNC
 * would make the master start a snapshot.
 */
record NewReplica(Login login, Address master) {
  private static final int REPLY_SECONDS_MAX = 10;
  private static final String GAP_SETTING = "repl-log-max-gap-percent";

  /** Makes {@code data} the directory of the new replica. */
  void restore(Location location, Path data, LiveFiles files, boolean dryRun, RestoreOutput out)
      throws IOException {
    Branch branch = location.timeline().newest();
    ServerHistory.Shared start = startIn(branch);
    RestorePoint point = RestorePoint.verified(branch, start.offset(), null);
    point.holdIn(files);
    RestoredDirectory.requireSupported(point, out::note);
    // The master may have lost writes while we downloaded the backup. Check again that its history
    // still includes the restore point.
    if (startIn(branch).offset() < point.offset()) {
      throw new IOException(master + " has lost writes meanwhile; run this again");
    }
    if (dryRun) {
      out.wouldHave(data, point);
      return;
    }
    String directives = RestoredDirectory.write(point, data, false, _ -> {}, start.id());
    out.printStart(data, point, directives + " --replicaof " + master.host() + " " + master.port());
  }

  /**
   * Returns the newest offset that the backup shares with the master. Throws if it is too old for a
   * partial resync.
   */
  ServerHistory.Shared startIn(Branch branch) throws IOException {
    if (branch.ids().isEmpty()) {
      throw new IOException(branch.address() + " does not record its replication ID");
    }
    try (RespConnection server = login.connect(master, REPLY_SECONDS_MAX)) {
      if (server.isSentinel() || server.info("cluster").text("cluster_enabled").equals("1")) {
        throw new IOException(
            "--replica-of needs a master outside a cluster, and "
                + master
                + " is a Sentinel, a voter or a cluster node");
      }
      InfoText info = server.info("replication");
      ServerHistory.Shared shared = ServerHistory.of(server, info).sharedWith(branch);
      if (shared.offset() < branch.start()) {
        throw refusal("its history does not continue " + branch.address());
      }
      long backlogStart =
          info.text("repl_backlog_active").equals("1")
              ? info.number("repl_backlog_first_byte_offset") - 1
              : Long.MAX_VALUE;
      if (shared.offset() < backlogStart) {
        requireInAof(server, info, branch, shared.offset(), backlogStart);
      }
      return shared;
    }
  }

  private void requireInAof(
      RespConnection server, InfoText info, Branch branch, long offset, long backlogStart)
      throws IOException {
    boolean hasAof = !info.text("log_segments").matches("0?");
    long oldest = hasAof ? info.number("log_first_byte_offset") - 1 : backlogStart;
    if (offset < oldest) {
      throw refusal(
          "the backup reaches offset "
              + offset
              + (oldest == Long.MAX_VALUE
                  ? ", and the master keeps no stream"
                  : ", and the master keeps its stream only from " + Math.min(oldest, backlogStart))
              + ". Bring the backup up to date, or raise "
              + (hasAof ? "aof-retention-size" : "repl-backlog-size"));
    }
    long gapBytes = info.number("master_repl_offset") - offset;
    long percent = gapPercentOf(server);
    // The master chooses a full sync if a replica is too far behind. The limit is a percentage of
    // the size of the master's base snapshot. Use the backup's newest snapshot to estimate that
    // size.
    long baseBytes = branch.bases().isEmpty() ? 0 : branch.bases().getLast().bytes();
    if (percent > 0 && baseBytes > 0 && gapBytes > baseBytes / 100.0 * percent) {
      throw refusal("the backup is " + gapBytes + " bytes behind, more than its " + GAP_SETTING);
    }
  }

  private static long gapPercentOf(RespConnection server) throws IOException {
    try {
      List<?> setting = server.list("CONFIG", "GET", GAP_SETTING);
      return setting.size() == 2 ? Long.parseLong(setting.getLast().toString()) : 0;
    } catch (ErrorReply notAllowed) {
      return 0;
    }
  }

  private IOException refusal(String why) {
    return new IOException(master + " would answer with a full sync: " + why);
  }

  /**
   * Writes the ledger, the metadata of the restored AOF. It records the master's replication ID and
   * a clean shutdown, so that a replica started on this AOF can request a partial resync. A master
   * started on this AOF still takes a new replication ID (law L5).
   */
  static void writeLedger(SegmentStore store, ReplicationId id, long end) throws IOException {
    long now = System.currentTimeMillis();
    try (Ledger ledger = LogTruncation.ledgerOf(store).open(false)) {
      ledger.append(new LedgerRecord.HistoryChanged(end, now, ReplicationHistory.ofMaster(id)));
      ledger.append(new LedgerRecord.StoppedCleanly(end, now));
      ledger.sync();
    }
    // Read the ledger back, because on a nearly full disk writing it can fail without an error.
    if (LogInspector.ledgerOf(store).isEmpty()) {
      throw new IOException(
          "cannot write the ledger in " + store.directory() + ": is the disk full?");
    }
  }
}

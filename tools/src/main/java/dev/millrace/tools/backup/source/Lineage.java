package dev.millrace.tools.backup.source;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.BranchTimes;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.restore.ServerHistory;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the dataset on the running servers, so that it can be compared with the dataset in a
 * backup.
 *
 * @param ids the cluster's node IDs; empty outside a cluster
 * @param history the master's replication history; null for a cluster
 * @param group what the members of a replication group share, and a copy of their volumes does not:
 *     the current replication ID, or each cluster node's ID with its address
 */
public record Lineage(Set<String> ids, @Nullable ServerHistory history, Set<String> group) {
  /**
   * We assume that a failover loses at most the last 60 seconds of writes. A server that lacks more
   * of the backed-up writes is treated as a separate copy of the dataset, not as the new master.
   */
  private static final long LOST_MILLIS_MAX = 60_000;

  static Lineage of(RespConnection server) throws IOException {
    InfoText info = server.info("replication");
    Map<String, Long> validUpTo = new HashMap<>(ServerHistory.of(server, info).validUpTo());
    if (info.text("role").equals("slave")) {
      // A replica may lag behind the backup. That must not look like a divergence, so pretend that
      // the replica has every write under its current replication ID.
      validUpTo.put(info.text("master_replid"), Long.MAX_VALUE);
    }
    return new Lineage(Set.of(), new ServerHistory(validUpTo), Set.of(info.text("master_replid")));
  }

  /**
   * Returns the IDs that identify the newest dataset in the backup. For a single server, that is
   * its last replication ID. For a cluster, it is the node IDs.
   */
  public static List<String> idsOf(Location backup) throws IOException {
    return backup.shards().isEmpty()
        ? backup.timeline().newest().ids().descendingMap().values().stream()
            .limit(1)
            .map(ReplicationId::hex)
            .toList()
        : backup.shards().stream()
            .filter(shard -> !shard.isGone())
            .flatMap(shard -> shard.nodes().stream())
            .toList();
  }

  /**
   * Whether the running servers hold the given backed-up dataset. A cluster must share a node ID
   * with it. A single server must share its replication history, apart from the last writes that a
   * failover may lose.
   *
   * @param dataset the dataset's replication IDs or cluster node IDs
   */
  public boolean continues(Location backup, List<String> dataset) throws IOException {
    if (history == null || !backup.shards().isEmpty()) {
      return !Collections.disjoint(ids, dataset);
    }
    for (Branch branch : backup.timeline().branches().reversed()) {
      if (branch.ids().values().stream().anyMatch(id -> dataset.contains(id.hex()))) {
        return isNearEnd(history.sharedWith(branch).offset(), branch);
      }
    }
    return false;
  }

  public boolean isInGroupOf(Lineage other) {
    return !Collections.disjoint(group, other.group);
  }

  private static boolean isNearEnd(long shared, Branch branch) throws IOException {
    if (shared < 0) {
      return false;
    }
    BranchTimes times = branch.times();
    TimeMark divergence = times.lastUpTo(shared);
    divergence = divergence == null ? times.first() : divergence;
    return divergence == null || times.latestMillis() - divergence.millis() <= LOST_MILLIS_MAX;
  }
}

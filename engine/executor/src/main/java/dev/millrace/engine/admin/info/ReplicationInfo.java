package dev.millrace.engine.admin.info;

import dev.millrace.engine.config.ReplicationSettings;
import java.util.List;

/**
 * The Replication section of INFO.
 *
 * <p>Owned by: executor thread.
 */
public record ReplicationInfo(ReplicationStatus replication, ReplicationSettings settings) {
  public InfoSection section() {
    return InfoSection.of("Replication", this::write);
  }

  private void write(InfoWriter out) {
    out.field("role", replication.isReplica() ? "slave" : "master");
    replication.writeMaster(out);
    List<ReplicaLine> replicas = replication.replicas();
    out.field("connected_slaves", replicas.size());
    int good = replication.goodReplicas();
    if (good >= 0) {
      out.field("min_slaves_good_slaves", good);
    }
    for (int i = 0; i < replicas.size(); i++) {
      ReplicaLine line = replicas.get(i);
      // Lettuce skips a line that has an underscore, as our fields do. The full line comes last, so
      // that it remains in a map of the fields.
      if (out.isForLettuce() && line.servesClients()) {
        out.field("slave" + i, line.plain());
      }
      out.field("slave" + i, line.plain() + line.additions());
    }
    out.field("master_failover_state", replication.failoverState());
    out.field("master_replid", replication.id());
    out.field("master_replid2", replication.secondId());
    out.field("master_repl_offset", replication.offset());
    out.field("second_repl_offset", replication.secondOffset());
    out.field("repl_backlog_active", replication.backlogFirstByte() > 0);
    out.field("repl_backlog_size", settings.replBacklogSize.value());
    out.field("repl_backlog_first_byte_offset", replication.backlogFirstByte());
    out.field("repl_backlog_histlen", replication.backlogBytes());
    out.field("repl_keep_replaced_datasets", settings.replKeepReplacedDatasets.value());
    replication.writeAofFields(out);
  }
}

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
    List<String> replicas = replication.replicas();
    out.field("connected_slaves", replicas.size());
    int good = replication.goodReplicas();
    if (good >= 0) {
      out.field("min_slaves_good_slaves", good);
    }
    for (int i = 0; i < replicas.size(); i++) {
      out.field("slave" + i, replicas.get(i));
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

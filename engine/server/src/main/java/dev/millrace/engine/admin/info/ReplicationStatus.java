package dev.millrace.engine.admin.info;

import java.util.List;

/** Supplies the values for INFO REPLICATION. Called on the executor thread. */
public interface ReplicationStatus {
  /**
   * The INFO field with the number of IDs in {@code MILLRACE HISTORY}. Redis and Valkey do not have
   * it.
   */
  String IDS_FIELD = "master_replids_known";

  /** Whether this server follows a master. */
  boolean isReplica();

  /** Writes the replica-only fields, which appear between the role and the connected replicas. */
  void writeMaster(InfoWriter out);

  /** The value of the {@code slaveN} field for each connected replica. */
  List<String> replicas();

  /** How many replicas count for {@code min-replicas-to-write}; -1 while that is off. */
  int goodReplicas();

  /** The value of {@code master_failover_state}. */
  String failoverState();

  /** The replication ID. */
  String id();

  /** The previous replication ID, or 40 zeros. */
  String secondId();

  /** The current replication offset. */
  long offset();

  /** The offset up to which the previous replication ID is valid, or -1. */
  long secondOffset();

  /** First byte that the backlog holds, counted from 1; 0 without a backlog. */
  long backlogFirstByte();

  /** Bytes that the backlog holds. */
  long backlogBytes();

  /** Writes the extra fields about serving replicas from the AOF, which follow Redis's fields. */
  void writeLog(InfoWriter out);
}

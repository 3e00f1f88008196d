package dev.millrace.engine.admin.info;

import java.util.List;

/** Supplies the values for INFO REPLICATION. Called on the executor thread. */
public interface ReplicationStatus {
  /**
   * The name of the INFO field that counts the replication IDs in {@code MILLRACE HISTORY}. Redis
   * and Valkey do not have this field.
   */
  String IDS_FIELD = "master_replids_known";

  /** Whether this server follows a master. */
  boolean isReplica();

  /** Writes the replica-only fields, which appear between the role and the connected replicas. */
  void writeMaster(InfoWriter out);

  /** The value of the {@code slaveN} field for each connected replica. */
  List<ReplicaLine> replicas();

  /**
   * The number of replicas that count toward {@code min-replicas-to-write}; -1 if that setting is
   * disabled.
   */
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

  /** The 1-based replication offset of the first byte in the backlog; 0 without a backlog. */
  long backlogFirstByte();

  /** Bytes that the backlog holds. */
  long backlogBytes();

  /**
   * Writes the INFO fields that only Millrace has, after the standard Redis fields. They describe
   * how replicas sync from this server's AOF.
   */
  void writeAofFields(InfoWriter out);
}

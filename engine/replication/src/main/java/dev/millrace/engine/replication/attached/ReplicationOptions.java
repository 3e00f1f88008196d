package dev.millrace.engine.replication.attached;

/** The master's replication settings. They can be changed at runtime. */
public interface ReplicationOptions {
  /** Seconds between two PINGs in the stream. */
  int pingPeriodSeconds();

  /**
   * The largest partial resync to serve from the AOF, as a percentage of the newest base snapshot's
   * size; 0 for no limit.
   */
  int maxGapPercent();

  /** Seconds of silence after which a replica's link is closed. */
  int timeoutSeconds();

  /** How long the AOF is retained for a disconnected replica, even beyond the retention limits. */
  long graceMillis();

  /** Whether a full sync sends the RDB over a second connection, if the replica supports that. */
  boolean rdbChannel();

  /** Whether a new link is compressed if the replica offers zstd. */
  boolean compressesFor(boolean isMillrace);

  /** Whether {@code min-replicas-to-write} makes writes depend on replicas that are online. */
  boolean writesNeedReplicas();
}

package dev.millrace.engine.admin;

/**
 * Cluster operations used by SHUTDOWN SAFE and SHUTDOWN FAILOVER. Called on the executor thread.
 */
public interface ClusterShutdown {
  /** Whether this node is a master. */
  boolean isMaster();

  /**
   * Tries to hand this node's slots to a replica. Returns at once.
   *
   * @param ended runs on the executor thread, whether or not a replica took over
   */
  void failOver(Runnable ended);
}

package dev.millrace.aof.append;

/**
 * Is notified when replication stream bytes have been fsynced, for example to release client
 * replies.
 */
@FunctionalInterface
public interface DurableListener {
  /**
   * Reports that everything before {@code offset} is durable. Called on the journal or sync thread
   * after each successful fsync, with rising offsets. Must return quickly and must not throw.
   */
  void durable(long offset);
}

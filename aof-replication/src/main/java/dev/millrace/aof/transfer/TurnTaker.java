package dev.millrace.aof.transfer;

/** A transfer, as the {@link TransferScheduler} sees it. One thread at a time calls it. */
interface TurnTaker {
  /** Does a bounded amount of work. It may read files, but never waits for a replica. */
  Wait takeTurn();

  /** Whether the replica is current, and so goes before those that catch up. */
  boolean hasPriority();

  /** Ends the transfer instead of its next turn. */
  void cancel(String reason);
}

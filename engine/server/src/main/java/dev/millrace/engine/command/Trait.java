package dev.millrace.engine.command;

/** Internal command properties, in addition to the flags that Redis exposes. */
public enum Trait {
  /**
   * The command changes the server's role, as REPLICAOF does. It may run during a full sync and
   * abort that sync, as long as the old dataset is still intact. Without this exception, a replica
   * could not be promoted while its master hangs in the middle of a sync.
   */
  CHANGES_ROLE,
  /** Runs the commands queued by MULTI. */
  RUNS_QUEUE,

  /**
   * Ends an open transaction, as EXEC and DISCARD do. Checks that stop a client from queuing more
   * commands, such as the memory limit, do not treat this command as queued.
   */
  ENDS_TRANSACTION,

  /** Runs immediately inside MULTI instead of being queued. */
  NEVER_QUEUED,

  /**
   * Allowed for a RESP2 client in subscriber mode, because its reply cannot be mistaken for a
   * message.
   */
  SERVES_LISTENERS,

  /** Also available in Sentinel mode, which has no dataset. */
  FOR_SENTINEL,

  /** Available in Sentinel mode, but not listed by COMMAND there. */
  UNSHOWN_BY_SENTINEL,

  /**
   * The command matters only to current Pub/Sub subscribers, so it is skipped when the AOF is
   * loaded.
   */
  HEARD_ONCE,

  /**
   * Clients use the command (PING) as a health check. It therefore fails when a disk error makes
   * the server refuse writes.
   */
  TELLS_HEALTH,
  /**
   * An ordinary argument, such as BITOP's operation or RESTORE's payload, may require a feature
   * that Millrace lacks. {@code CommandTrial} therefore always dry-runs the command to check that
   * it is supported.
   */
  OPTION_IN_ARGUMENT,
  /**
   * A numeric argument, such as a BITFIELD offset, can make the command allocate a lot of memory
   * even on an empty dataset. {@code CommandTrial} therefore never dry-runs the command.
   */
  ALLOCATES_BY_ARGUMENT
}

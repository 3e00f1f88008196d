package dev.millrace.engine.command;

/** Internal command properties, in addition to the flags that Redis exposes. */
public enum Trait {
  /**
   * The command changes the server's role, as REPLICAOF does. Such a command is allowed even while
   * a full sync is loading, as long as the old dataset is still intact, and it may abort the sync.
   * This lets a replica be promoted if its master hangs in the middle of a sync.
   */
  CHANGES_ROLE,
  /** Runs the commands queued by MULTI. */
  RUNS_QUEUE,

  /**
   * The command ends an open transaction, as EXEC and DISCARD do. Inside MULTI, the server may
   * refuse to queue more commands, for example at the memory limit. This command runs instead of
   * being queued, so that refusal does not apply to it.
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
   * The command serves as a health check, as PING does. It returns an error while the server
   * refuses writes because of a disk error.
   */
  TELLS_HEALTH,
  /**
   * A required argument, such as BITOP's operation or RESTORE's payload, may need a feature that
   * Millrace lacks. {@code CommandTrial} detects unsupported features by running a command on an
   * empty dataset. With this trait, it does so even if the request has no optional arguments.
   */
  OPTION_IN_ARGUMENT,
  /**
   * A numeric argument, such as a BITFIELD offset, can make the command allocate a lot of memory
   * even on an empty dataset. {@code CommandTrial} therefore never dry-runs the command.
   */
  ALLOCATES_BY_ARGUMENT
}

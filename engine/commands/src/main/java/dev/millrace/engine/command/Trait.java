package dev.millrace.engine.command;

/** Internal command properties, in addition to the flags that Redis exposes. */
public enum Trait {
  /**
   * The command changes the server's role, as REPLICAOF does. It may run during a full sync and
   * abort that sync, so that a replica can be promoted if its master hangs. This is allowed only
   * while the replica's old dataset is still intact.
   */
  CHANGES_ROLE,
  /** With short arguments the command is as quick as those that Redis flags as fast. */
  CONSTANT_TIME,
  /** The command opens a transaction, as MULTI does. */
  BEGINS_TRANSACTION,
  /** Runs the commands queued by MULTI. */
  RUNS_QUEUE,

  /**
   * The command ends an open transaction, as EXEC and DISCARD do. It is never queued, so it skips
   * the checks for queuing a command, such as the memory limit check.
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
   * Makes {@code CommandTrial} always dry-run the command to detect unsupported features. Usually
   * only optional arguments can select such a feature. In this command a required argument can too,
   * such as BITOP's operation or RESTORE's payload.
   */
  OPTION_IN_ARGUMENT,
  /**
   * The write has a fixed arity in Redis 7.0 and gained options later, as MOVE did. A master or an
   * AOF may use them with any {@code redis-version}.
   */
  LATER_OPTIONS,
  /**
   * One argument, such as a large BITFIELD offset, can make the command allocate a lot of memory
   * even on an empty dataset. {@code CommandTrial}, which dry-runs commands to detect unsupported
   * features, therefore skips this command.
   */
  ALLOCATES_BY_ARGUMENT
}

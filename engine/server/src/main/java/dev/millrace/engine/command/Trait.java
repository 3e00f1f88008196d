package dev.millrace.engine.command;

/** Internal command properties, in addition to the flags that Redis exposes. */
public enum Trait {
  /**
   * The command changes the server's role. It may abort a full sync, provided that the old dataset
   * is still intact. Otherwise a hung master would prevent the promotion of its replica.
   */
  CHANGES_ROLE,
  /** Runs the commands queued by MULTI. */
  RUNS_QUEUE,

  /** Ends an open transaction, and is therefore exempt from rejections based on server state. */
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

  /** Used as a health check, so its reply reflects the server's health. */
  TELLS_HEALTH,
  /**
   * Whether the command is supported can depend on an ordinary argument, such as BITOP's operation
   * or a payload.
   */
  OPTION_IN_ARGUMENT,
  /** Allocates memory according to a numeric argument, even on an empty dataset. */
  ALLOCATES_BY_ARGUMENT
}

package dev.millrace.engine.command;

/** What sets a command apart for whoever runs it, beside the flags that Redis shows. */
public enum Trait {
  /**
   * It ends a full sync that has left the old dataset untouched, and so runs during one. Otherwise
   * a master that hangs would keep its replica from being promoted.
   */
  CHANGES_ROLE,
  /** Runs what a transaction has queued. */
  RUNS_QUEUE,

  /** Ends an open transaction; so it is not held to what the server refuses meanwhile. */
  ENDS_TRANSACTION,

  /** Is run at once inside MULTI, and never queued. */
  NEVER_QUEUED,

  /** A client that listens to channels may send it in RESP2, for its reply is no message. */
  SERVES_LISTENERS,

  /** A Sentinel has it too, which keeps no data. */
  FOR_SENTINEL,

  /** A Sentinel has it, and its COMMAND does not say so. */
  UNSHOWN_BY_SENTINEL,

  /** Is for those who listen at that moment: a log that is loaded later passes over it. */
  HEARD_ONCE,

  /** Its answer tells those who look after the server whether it is well. */
  TELLS_HEALTH,
  /**
   * A plain argument, such as an operation or a payload, may ask for something that this server
   * lacks.
   */
  OPTION_IN_ARGUMENT,
  /** Even on an empty dataset, it allocates as much as a number among its arguments says. */
  ALLOCATES_BY_ARGUMENT
}

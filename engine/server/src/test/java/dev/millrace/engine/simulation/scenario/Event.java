package dev.millrace.engine.simulation.scenario;

/**
 * A fault or state change that affects a simulated server. Some events are instantaneous, and
 * others last for a while.
 */
enum Event {
  SLOW_DISK,
  /** A disk operation hangs, for up to several seconds. */
  HUNG_DISK,
  BRIEFLY_HUNG_DISK,
  /** Another program has taken most or all of the free space. */
  TIGHT_DISK,
  /** Disk operations fail with EIO, or the server has run out of file descriptors. */
  FAILING_DISK,
  /** Disk operations fail with EIO. This is a special case of {@link #FAILING_DISK}. */
  IO_ERRORS,
  /**
   * The moment at which a fault removes or corrupts an AOF file. Corruption also records {@link
   * #CORRUPTION}. For the period until the server repairs the AOF, see {@link #FILE_REMOVED}.
   */
  REMOVAL,
  CORRUPTION,
  /**
   * An AOF file was removed or corrupted, and the server has not had time to repair the AOF yet.
   */
  FILE_REMOVED,
  /**
   * The server has no complete AOF. This lasts from {@code appendonly no} until a new AOF is fully
   * written.
   */
  NO_AOF,
  /** The server is configured with {@code maxmemory} and an {@code allkeys} policy. */
  EVICTS_ANY_KEY,
  BAD_LINK,
  /** The link is slow, but never silent. */
  SLOW_SYNC,
  BROKEN_LINK,
  /** CLIENT PAUSE ALL. A pause of writes excuses nothing. */
  PAUSE,
  RECONFIGURATION,
  ROLE_CHANGE,
  /**
   * The operator changes the master without using {@code FAILOVER}. The servers' data may diverge
   * as a result.
   */
  FORCED_PROMOTION,
  /** A client has written to a replica. */
  LOCAL_WRITE,
  /** The dataset is being loaded, or does not correspond to any replication offset. */
  UNSETTLED,
  /** The server has replaced its whole AOF with a new snapshot of its in-memory dataset. */
  RENEWAL,
  /** A full sync, a rollback or a renewal is exchanging the files of the AOF. */
  REPLACEMENT,
  /** A client waits for the reply to an EXEC that occupies the executor for many milliseconds. */
  LONG_TRANSACTION,
  /** The server reports that it cannot write its AOF. */
  AOF_ERROR,
  FULL_SYNC,
  /** The server is sending a base that it is still writing. */
  GROWING_BASE,

  SHUTDOWN,
  /** SHUTDOWN FORCE or SHUTDOWN NOSAVE. */
  UNSAVED_SHUTDOWN,
  FORCED_SHUTDOWN,
  /** The server is down. This lasts from its exit until it has restarted and loaded its data. */
  DOWN,
  /** After a restart, the server may lack recent writes that its replicas have already received. */
  LOST_TAIL,
  /** After its next restart, the server may have lost its dataset or its replication IDs. */
  LOST_HISTORY
}

package dev.millrace.engine.simulation.scenario;

/** An event that affects a member, either instantaneous or with a duration. */
enum Event {
  SLOW_DISK,
  /** A disk operation does not return for a second or more. */
  HUNG_DISK,
  BRIEFLY_HUNG_DISK,
  /** Another program has taken most or all of the free space. */
  TIGHT_DISK,
  /** Operations fail with EIO, or no file can be opened. */
  FAILING_DISK,
  /** A file is removed, or gets a corrupt sector. */
  REMOVAL,
  CORRUPTION,
  /** Lasts from a removal until the server has had the time to repair its AOF. */
  FILE_REMOVED,
  /** Lasts from {@code appendonly no} until an AOF is complete again. */
  NO_AOF,
  /** The server is configured with {@code maxmemory} and an {@code allkeys} policy. */
  EVICTS_ANY_KEY,
  BAD_LINK,
  BROKEN_LINK,
  CLOCK_JUMP,
  PAUSE,
  RECONFIGURATION,
  ROLE_CHANGE,
  /** A role change without {@code FAILOVER}, after which histories may diverge. */
  FORCED_PROMOTION,
  /** A client has written to a replica. */
  LOCAL_WRITE,
  /** The dataset is being loaded, or does not correspond to any replication offset. */
  UNSETTLED,
  /** The whole AOF was replaced by a new base written from memory. */
  RENEWAL,
  /** The server reports that it cannot write its AOF. */
  AOF_ERROR,
  FULL_SYNC,

  SHUTDOWN,
  /** SHUTDOWN FORCE or SHUTDOWN NOSAVE. */
  UNSAVED_SHUTDOWN,
  FORCED_SHUTDOWN,
  /** Lasts from the end of a process until the next one has loaded its data. */
  DOWN,
  /** The next process may lack a part of the stream that replicas have received. */
  LOST_TAIL,
  /** The next process may lack its data or its replication IDs. */
  LOST_HISTORY
}

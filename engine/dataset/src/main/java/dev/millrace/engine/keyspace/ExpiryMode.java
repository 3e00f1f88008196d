package dev.millrace.engine.keyspace;

/**
 * How the current command treats expired keys. The executor switches the mode between commands as
 * needed.
 */
public enum ExpiryMode {
  /** For a master's clients: an expired key is deleted on access, and the deletion is reported. */
  DELETE,

  /**
   * A replica's own clients, or while writes are paused: the entry is treated as absent but stays
   * until the master deletes it.
   */
  HIDE,

  /** For the master's stream on a replica, and for loading: expired keys remain visible. */
  IGNORE
}

package dev.millrace.engine.keyspace;

/**
 * How the current command treats expired keys. The executor switches the mode between commands as
 * needed.
 */
public enum ExpiryMode {
  /** For a master's clients: an expired key is deleted on access, and the deletion is reported. */
  DELETE,

  /**
   * For a replica's own clients, and while writes are paused: an expired key is treated as absent,
   * but stays until the master deletes it.
   */
  HIDE,

  /** For the master's stream on a replica, and for loading: expired keys remain visible. */
  IGNORE
}

package dev.millrace.engine.keyspace;

/**
 * How the current command treats expired keys. The executor switches the mode between commands as
 * needed.
 */
public enum ExpiryMode {
  /**
   * An expired key is deleted on access, and the {@link ExpiredListener} is notified. Used for
   * client commands on a master.
   */
  DELETE,

  /**
   * An expired key is treated as absent, but stays in memory until the master deletes it. Used for
   * a replica's own clients, and while writes are paused.
   */
  HIDE,

  /**
   * Expired keys remain visible. Used while a replica applies its master's commands, and while
   * loading data.
   */
  IGNORE
}

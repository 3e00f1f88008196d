package dev.millrace.engine.config;

/** The options of {@code shutdown-on-sigterm} and {@code shutdown-on-sigint}. */
public enum ShutdownMode {
  DEFAULT,
  SAVE,
  NOSAVE,
  NOW,
  FORCE,
  /** A cluster master first hands its slots to a replica, as in Valkey. */
  FAILOVER
}

package dev.millrace.engine.config;

/** What {@code shutdown-on-sigterm} and {@code shutdown-on-sigint} may say. */
public enum ShutdownMode {
  DEFAULT,
  SAVE,
  NOSAVE,
  NOW,
  FORCE,
  /** A cluster master first hands its slots to a replica, as in Valkey. */
  FAILOVER
}

package dev.millrace.engine.persistence;

/** Why the AOF of a server that has stopped may lack acknowledged writes. */
public enum AofLoss {
  /** The AOF is complete, or the server keeps none. */
  NONE,
  /** A file that the next start needs is missing or corrupt. */
  MISSING_FILE,
  /** A write or fsync had failed permanently before the shutdown. */
  FAILED,
  /** The last writes could not be written or fsynced during the stop. */
  UNWRITTEN_END,
  /** The base that follows a promotion was not written. */
  NO_BASE_OF_PROMOTION
}

package dev.millrace.engine.persistence;

/** The reasons why the AOF may be missing acknowledged writes after a shutdown. */
public enum AofLoss {
  /** The AOF is complete, or there is no AOF. */
  NONE,
  /** A file needed for the next startup is missing or corrupt. */
  MISSING_FILE,
  /** A write or fsync had failed permanently before the shutdown. */
  FAILED,
  /** The last writes could not be written or fsynced during the shutdown. */
  UNWRITTEN_END,
  /** A promotion to master required a new base snapshot, which was not written. */
  NO_BASE_OF_PROMOTION
}

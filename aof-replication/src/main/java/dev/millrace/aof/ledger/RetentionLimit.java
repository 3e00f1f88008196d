package dev.millrace.aof.ledger;

/**
 * The reasons for which retention deletes a segment. Segments that a restart needs are never
 * deleted.
 */
public enum RetentionLimit {
  /** The AOF is larger than the retention size. */
  SIZE("aof-retention-size", "its offset is no longer in the AOF"),

  /** A segment is older than the retention time. */
  TIME("aof-retention-time", "its segment has expired"),

  /**
   * Disk space is low: the old AOF files are larger in total than the free space. Files that a
   * restart needs are not counted. This limit is not configurable.
   */
  VOLUME("", "its segment was deleted for lack of free space on the volume"),

  /**
   * A segment is missing or corrupt. Readers cannot get past it, so it is deleted along with all
   * older segments.
   */
  BAD_SEGMENT("", "a segment that it needs is missing or corrupt"),
  /**
   * The AOF is kept in memory instead of on disk, so segments are dropped soon after replicas have
   * received them.
   */
  MEMORY("repl-backlog-size", "its offset is no longer in memory and no AOF can be written to dir");

  private final String setting;
  private final String explanation;

  RetentionLimit(String setting, String explanation) {
    this.setting = setting;
    this.explanation = explanation;
  }

  /** Whether this limit deletes segments even though a reader holds a {@code Pin} on them. */
  public boolean overridesReaders() {
    return this == VOLUME || this == BAD_SEGMENT;
  }

  /** The directive that raises this limit; empty if there is none. */
  public String setting() {
    return setting;
  }

  /** Explains why a replica's offset is no longer available, for the text of a resync decision. */
  public String explanation() {
    return explanation;
  }

  /**
   * Returns the error message for a reader whose data at {@code offset} was deleted because of this
   * limit.
   */
  public String lossAt(long offset) {
    return "it was at offset " + offset + ", and " + explanation;
  }
}

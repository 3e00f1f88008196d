package dev.millrace.aof;

/** A limit that deletes segments which no restart needs. */
public enum RetentionLimit {
  /** The AOF is larger than the retention size. */
  SIZE(ResyncPolicy.RETENTION_SETTING, "it is gone from the log"),

  /** A segment is older than the retention time. */
  TIME(ResyncPolicy.RETENTION_TIME_SETTING, "it is gone from the log by its age"),

  /** The AOF would take more than half of the free space, which no setting allows. */
  VOLUME("", "it is gone from the log for lack of free space on the volume"),

  /** The AOF is in memory, where it keeps only what is being sent. */
  MEMORY(ResyncPolicy.BACKLOG_SETTING, "it is gone from memory and no AOF can be written to dir");

  private final String setting;
  private final String explanation;

  RetentionLimit(String setting, String explanation) {
    this.setting = setting;
    this.explanation = explanation;
  }

  /** The directive that keeps more; empty when there is none. */
  public String setting() {
    return setting;
  }

  /** Why a replica's offset is no longer held, for a resync decision. */
  String explanation() {
    return explanation;
  }
}

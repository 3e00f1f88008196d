package dev.millrace.aof;

/** A limit that deletes segments which no restart needs. */
public enum RetentionLimit {
  /** The AOF is larger than the retention size. */
  SIZE(ResyncPolicy.RETENTION_SETTING, "its offset is no longer in the AOF"),

  /** A segment is older than the retention time. */
  TIME(ResyncPolicy.RETENTION_TIME_SETTING, "its segment has expired"),

  /** The AOF would take more than half of the free space, which no setting allows. */
  VOLUME("", "its segment was deleted for lack of free space on the volume"),

  /** The AOF is in memory, where it keeps only what is being sent. */
  MEMORY(
      ResyncPolicy.BACKLOG_SETTING,
      "its offset is no longer in memory and no AOF can be written to dir");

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

package dev.millrace.engine.consensus.member;

/** The leader of {@code epoch} has committed the replication stream up to {@code offset}. */
public record Committed(long epoch, long offset) {
  /** The value for a node that has never led. */
  public static final Committed NOTHING = new Committed(0, 0);
}

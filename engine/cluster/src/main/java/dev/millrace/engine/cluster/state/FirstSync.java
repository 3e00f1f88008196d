package dev.millrace.engine.cluster.state;

/**
 * Whether this replica has caught up with its master since it started or was given that master.
 * Until then it cannot replace the master, so a rolling restart must not go on.
 */
final class FirstSync {
  private long targetOffset = Long.MAX_VALUE;
  private boolean isDone;

  /** Called when this node is assigned a master. */
  void reset() {
    targetOffset = Long.MAX_VALUE;
    isDone = false;
  }

  /** Called periodically while the replication link is up. */
  void check(Node master, long ownOffset) {
    Link link = master.to();
    if (link != null && link.answers > 0) {
      // The target does not grow, so a replica with a steady lag reaches it.
      targetOffset = Math.min(targetOffset, master.offset);
      isDone |= ownOffset >= targetOffset;
    }
  }

  boolean isDone() {
    return isDone;
  }
}

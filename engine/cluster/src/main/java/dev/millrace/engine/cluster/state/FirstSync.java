package dev.millrace.engine.cluster.state;

/**
 * Tracks whether this replica has caught up at least once since startup or its last change of
 * master. Until then it cannot replace the master, so a rolling restart must wait.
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
    Link link = master.outbound();
    if (link != null && link.pongsReceived > 0) {
      // Aim for the lowest offset that the master has reported. A replica with a constant lag would
      // never reach the master's latest offset.
      targetOffset = Math.min(targetOffset, master.offset);
      isDone |= ownOffset >= targetOffset;
    }
  }

  boolean isDone() {
    return isDone;
  }
}

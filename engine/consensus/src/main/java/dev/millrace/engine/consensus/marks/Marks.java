package dev.millrace.engine.consensus.marks;

/**
 * Sends a leader's marks and applies them on a follower.
 *
 * <p>Owned by: executor thread.
 */
final class Marks {
  private static final int TICKS_BETWEEN_IDLE_MARKS = 10;

  /** The server operations that marks need. */
  interface Node {
    /** Whether this node is the leader. */
    boolean leads();

    /** A leader's commit offset; negative while it cannot confirm that it leads. */
    long commitOffset();

    /** The end of the replication stream. */
    long end();

    /** The end of the last write or message in a leader's replication stream. */
    long changesEnd();

    /** Identifies the replication history, which every new leader changes. */
    String history();

    /** Whether it is connected to a leader, as opposed to replaying its own AOF. */
    boolean isLinkUp();

    long wallMillis();

    /** Whether any key or hash field has a TTL. */
    boolean hasExpiries();

    /** {@code consensus-follower-reads}. */
    boolean hasFollowerReads();

    /** Appends a mark to the replication stream; false if that is not possible now. */
    boolean append(Mark mark);

    /** Sets the offset up to which a non-leader may pass on writes and messages. */
    void show(long offset);

    /** Discards the messages that wait for a commit, and disconnects their receivers. */
    void discardHeldMessages();
  }

  private final Node node;
  private final GroupClock clock;
  private String history = "";
  private long shown;
  private long announced;
  private int idleTicks;
  private long streamMillis;

  Marks(Node node, GroupClock clock) {
    this.node = node;
    this.clock = clock;
    node.show(0);
  }

  /** Call this ten times a second. */
  void tick() {
    long commit = node.commitOffset();
    if (!node.leads()) {
      noticeNewLeader();
    } else if (commit >= 0) {
      lead(commit);
    }
  }

  private void lead(long commit) {
    history = node.history();
    show(Math.max(shown, commit));
    long wall = node.wallMillis();
    if (clock.lagMillis(wall) == 0 || (commit >= node.changesEnd() && !node.hasExpiries())) {
      clock.release();
    }
    boolean isNews = announced < node.changesEnd() && announced < shown;
    if ((isNews || node.hasFollowerReads() || ++idleTicks >= TICKS_BETWEEN_IDLE_MARKS)
        && node.append(new Mark(history, wall - clock.lagMillis(wall), shown))) {
      announced = shown;
      idleTicks = 0;
    }
  }

  /** Called with the leader's clock, which a follower reads before it syncs. */
  void connected(long leaderMillis) {
    clock.set(leaderMillis);
    streamMillis = leaderMillis;
  }

  /**
   * How far the expiry clock is behind this wall clock reading. With linearizable follower reads it
   * stays at the last mark's time, because a write still in flight may have extended a TTL.
   */
  long lagMillis(long wallMillis) {
    boolean followsStream = streamMillis != 0 && node.hasFollowerReads() && !node.leads();
    return followsStream ? wallMillis - streamMillis : clock.lagMillis(wallMillis);
  }

  /** Called when a follower has applied a mark and the commands before it. */
  void received(Mark mark) {
    if (node.leads()) {
      return;
    }
    noticeNewLeader();
    show(mark.commitOffset());
    // A follower that catches up also replays the marks of earlier leaders.
    if (mark.history().equals(history) && node.isLinkUp()) {
      clock.refine(mark.millis());
      streamMillis = mark.millis();
    }
  }

  /** Held messages may describe writes that were rolled back, at offsets that are now reused. */
  private void noticeNewLeader() {
    if (!history.equals(node.history())) {
      history = node.history();
      node.discardHeldMessages();
      show(Math.min(shown, node.end()));
    }
  }

  private void show(long offset) {
    shown = offset;
    node.show(offset);
  }
}

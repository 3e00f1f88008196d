package dev.millrace.engine.consensus.marks;

/**
 * Sends the leader's clock and commit offset ({@link Mark}) to the followers, and applies them
 * there. A mark is a PING with an argument in the replication stream, sent at least once a second.
 * A follower also reads the leader's clock when it connects.
 *
 * <p>Owned by: executor thread.
 */
final class Marks {
  private static final int TICKS_BETWEEN_IDLE_MARKS = 10;

  /** The server operations that {@link Marks} needs. */
  interface Node {
    /** Whether this node is the leader. */
    boolean leads();

    /** A leader's commit offset; negative while it cannot confirm that it leads. */
    long commitOffset();

    /** The end of the replication stream. */
    long end();

    /** The end offset of the last write or Pub/Sub message in the leader's replication stream. */
    long changesEnd();

    /**
     * The ID of the current replication history. Each new leader starts a history with a new ID.
     */
    String history();

    /** Whether this node is connected to a leader, as opposed to replaying its own AOF. */
    boolean isLinkUp();

    long wallMillis();

    /** Whether any key or hash field has a TTL. */
    boolean hasExpiries();

    /** Whether {@code consensus-follower-reads} is enabled. */
    boolean hasFollowerReads();

    /** Appends a {@link Mark} to the replication stream; false if that is not possible now. */
    boolean append(Mark mark);

    /** Sets the offset up to which a follower may forward writes and deliver Pub/Sub messages. */
    void setVisibleOffset(long offset);

    /**
     * Discards Pub/Sub messages that are waiting for a commit, and disconnects their subscribers.
     */
    void discardHeldMessages();
  }

  private final Node node;
  private final GroupClock clock;
  private String history = "";
  private long visibleOffset;
  private long announced;
  private int idleTicks;
  private long streamMillis;

  Marks(Node node, GroupClock clock) {
    this.node = node;
    this.clock = clock;
    node.setVisibleOffset(0);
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
    setVisibleOffset(Math.max(visibleOffset, commit));
    long wall = node.wallMillis();
    if (clock.lagMillis(wall) == 0 || (commit >= node.changesEnd() && !node.hasExpiries())) {
      clock.release();
    }
    boolean hasNewCommit = announced < node.changesEnd() && announced < visibleOffset;
    if ((hasNewCommit || node.hasFollowerReads() || ++idleTicks >= TICKS_BETWEEN_IDLE_MARKS)
        && node.append(new Mark(history, wall - clock.lagMillis(wall), visibleOffset))) {
      announced = visibleOffset;
      idleTicks = 0;
    }
  }

  /**
   * Sets this follower's expiry clock to the time that it read from the leader just before syncing.
   */
  void connected(long leaderMillis) {
    clock.set(leaderMillis);
    streamMillis = leaderMillis;
  }

  /**
   * Returns how far the expiry clock is behind the given wall clock time.
   *
   * <p>On a follower that serves linearizable reads, the expiry clock stands still until the next
   * {@link Mark} arrives. Otherwise the follower could treat a key as expired while a write that
   * extends its TTL is still in flight.
   */
  long lagMillis(long wallMillis) {
    boolean followsStream = streamMillis != 0 && node.hasFollowerReads() && !node.leads();
    return followsStream ? wallMillis - streamMillis : clock.lagMillis(wallMillis);
  }

  /** Called when a follower has applied the replication stream up to this {@link Mark}. */
  void received(Mark mark) {
    if (node.leads()) {
      return;
    }
    noticeNewLeader();
    setVisibleOffset(mark.commitOffset());
    // Use only the current leader's clock. While catching up, a follower also replays older
    // leaders' timestamps.
    if (mark.history().equals(history) && node.isLinkUp()) {
      clock.refine(mark.millis());
      streamMillis = mark.millis();
    }
  }

  /**
   * If the leader has changed, discards the Pub/Sub messages that are waiting for a commit. They
   * may describe writes that were rolled back. The new leader reuses those offsets, so its commits
   * would wrongly release the messages.
   */
  private void noticeNewLeader() {
    if (!history.equals(node.history())) {
      history = node.history();
      node.discardHeldMessages();
      setVisibleOffset(Math.min(visibleOffset, node.end()));
    }
  }

  private void setVisibleOffset(long offset) {
    visibleOffset = offset;
    node.setVisibleOffset(offset);
  }
}

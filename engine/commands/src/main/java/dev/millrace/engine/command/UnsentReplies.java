package dev.millrace.engine.command;

import dev.millrace.engine.keyspace.RecentChanges;

/**
 * What the replies of one client depend on, so that the reply gate can tell when they may be sent.
 *
 * <p>Owned by: executor thread.
 */
public final class UnsentReplies {
  private enum Seen {
    NOTHING,
    CHANNELS,
    KEYS,
    WRITES
  }

  private Seen seen = Seen.NOTHING;
  private boolean gotMessage;
  private long awaitedOffset;
  private long shownOffset;
  private int held;

  /**
   * Whether the client's unsent replies may depend on the dataset. Such replies may have to wait
   * until earlier writes are persisted or committed.
   */
  public boolean sawData() {
    return seen != Seen.NOTHING;
  }

  public void sawData(boolean value) {
    seen = !value ? Seen.NOTHING : seen == Seen.WRITES ? seen : Seen.KEYS;
  }

  /** Records that the client has run a write command, itself or in a script. */
  public void ranWrite() {
    seen = Seen.WRITES;
  }

  /** Returns whether {@link #ranWrite} was called since the last call of this method. */
  public boolean takeRanWrite() {
    boolean ranWrite = seen == Seen.WRITES;
    seen = ranWrite ? Seen.KEYS : seen;
    return ranWrite;
  }

  /** The offset that the replies of the current batch follow to the AOF; 0 without a write. */
  public long awaitedOffset() {
    return awaitedOffset;
  }

  public void awaitedOffset(long offset) {
    awaitedOffset = offset;
  }

  /** Records that the output shows the writes up to an offset of {@link RecentChanges}. */
  public void shows(long offset) {
    shownOffset = Math.max(shownOffset, offset);
  }

  /** Returns the offset that the output shows, given where the stream's last write ends. */
  public long settleShownOffset(long writesEnd) {
    shownOffset = Math.min(shownOffset, writesEnd);
    return shownOffset;
  }

  /** The offset of the last write that the current batch has made or seen; 0 without one. */
  public long knownOffset() {
    return seen == Seen.WRITES ? RecentChanges.UNSETTLED : Math.max(awaitedOffset, shownOffset);
  }

  /** Forgets what the batch has seen and written, once its last reply is on its way. */
  public void batchEnded() {
    seen = Seen.NOTHING;
    awaitedOffset = 0;
    shownOffset = 0;
  }

  /**
   * Records that the client has published a Pub/Sub message. Messages are replicated like writes,
   * so the reply may have to wait like a write's ({@link #sawData}). Publishing reads no key, so it
   * does not set {@link #sawKeys}.
   */
  public void published() {
    seen = seen == Seen.NOTHING ? Seen.CHANNELS : seen;
  }

  /** Like {@link #sawData}, but false if the client has only {@link #published} messages. */
  public boolean sawKeys() {
    return seen == Seen.KEYS || seen == Seen.WRITES;
  }

  /** Whether the unsent output contains a push message, such as a Pub/Sub message. */
  public boolean gotMessage() {
    return gotMessage;
  }

  public void gotMessage(boolean value) {
    this.gotMessage = value;
  }

  /** Number of this client's replies that wait for writes to be persisted or committed. */
  public int held() {
    return held;
  }

  public void hold() {
    held++;
  }

  public void release() {
    held--;
  }
}

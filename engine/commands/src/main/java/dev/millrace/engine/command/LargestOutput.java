package dev.millrace.engine.command;

/**
 * The size of the largest reply or message that a client may not have read yet. No client can read
 * that at once, so it is no sign of a slow one.
 *
 * <p>Owned by: executor thread.
 */
public final class LargestOutput {
  private long bytes;
  private long sharedMessage;
  private long sharedMessageBytes;

  /** Returns how much of the client's unread output is not its largest reply or message. */
  public long besides(long unreadBytes) {
    bytes = Math.min(bytes, unreadBytes);
    return unreadBytes - bytes;
  }

  /** Records a reply or message. */
  public void add(long size) {
    bytes = Math.max(bytes, size);
  }

  /**
   * Records one delivery of a message that takes its memory only once. All its deliveries, as for a
   * channel and a pattern, count as one message.
   */
  public void addShared(long message, long size) {
    sharedMessageBytes = size + (message == sharedMessage ? sharedMessageBytes : 0);
    sharedMessage = message;
    add(sharedMessageBytes);
  }
}

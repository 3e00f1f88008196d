package dev.millrace.engine.command.stream;

import dev.millrace.engine.protocol.ReplyWriter;

/**
 * Applies MAXCOUNT and MAXSIZE, which limit one reply of XREAD or XREADGROUP over all its streams.
 * As in Redis, the entry that exceeds MAXSIZE is still sent, so a reader always makes progress.
 *
 * <p>Owned by: executor thread.
 */
final class ReadBudget {
  static final long UNLIMITED = Long.MAX_VALUE;

  private long entriesMax = UNLIMITED;
  private long bytesMax = UNLIMITED;
  private long entries;
  private long bytesBefore;

  void begin(ReplyWriter reply, long newEntriesMax, long newBytesMax) {
    entriesMax = newEntriesMax;
    bytesMax = newBytesMax;
    entries = 0;
    bytesBefore = reply.bytesFilled();
  }

  boolean isSpent(ReplyWriter reply) {
    return entries >= entriesMax
        || (bytesMax != UNLIMITED && entries > 0 && reply.bytesFilled() - bytesBefore >= bytesMax);
  }

  /** Counts an entry that is about to be written, or returns false if the reply is full. */
  boolean take(ReplyWriter reply) {
    if (isSpent(reply)) {
      return false;
    }
    entries++;
    return true;
  }
}

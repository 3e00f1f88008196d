package dev.millrace.aof.transfer;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.BacklogReader;
import org.jspecify.annotations.Nullable;

/** The link to a replica, as a {@link Transfer} uses it. Called on any thread. */
public interface TransferTarget extends TransferPeer {
  @Nullable LinkCompression compression();

  boolean hasAcknowledged();

  long sendLimit();

  boolean isCurrentLog(SegmentedLog log);

  void progressed(long offset);

  /** Called before the base's header is sent. No keepalive may follow this call. */
  void baseBegins();

  /** Called when the base has been sent completely, or has failed. */
  void baseEnded(boolean isComplete);

  /**
   * Called when the replica can continue from the backlog. The transfer has already returned the
   * socket to its event loop.
   */
  void caughtUp(BacklogReader reader);

  void fail(String reason);

  /** Ends only this link, because of a bug such as a broken invariant. */
  void failByDefect(Throwable defect);
}

package dev.millrace.engine.protocol;

import org.jspecify.annotations.Nullable;

/** The reply sink of internal clients: discards replies and returns their buffers to the pool. */
public final class DroppedReplies implements ReplySink {
  @Override
  public void send(
      @Nullable ReplyBuffer first, @Nullable RequestBuffer completes, boolean closeAfter) {
    if (first != null) {
      first.discardChain();
    }
  }

  @Override
  public void released(int bytes) {}
}

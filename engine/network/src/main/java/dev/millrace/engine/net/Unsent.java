package dev.millrace.engine.net;

import dev.millrace.engine.net.transport.Spans;
import dev.millrace.engine.protocol.ReplyBuffer;
import org.jspecify.annotations.Nullable;

/**
 * One connection's unsent replies, as a chain of buffers. Small replies are merged, so memory use
 * stays close to the size of the replies even if the client does not read (law L7).
 *
 * <p>Owned by: the connection's event loop.
 */
final class Unsent {
  private @Nullable ReplyBuffer head;
  private @Nullable ReplyBuffer tail;
  private long sentOfHead;

  /** Appends a chain of reply buffers. */
  void add(ReplyBuffer first) {
    ReplyBuffer buffer = first;
    while (buffer != null) {
      ReplyBuffer next = buffer.detach();
      if (tail == null) {
        head = buffer;
        tail = buffer;
      } else if (!tail.absorb(buffer)) {
        tail.link(buffer);
        tail = buffer;
      }
      buffer = next;
    }
  }

  /** Adds the next unsent byte ranges to {@code into}. */
  void list(Spans into) {
    int skip = (int) sentOfHead;
    for (ReplyBuffer b = head; b != null && into.add(b.address() + skip, b.length() - skip); ) {
      b = b.next();
      skip = 0;
    }
  }

  /** Advances by {@code bytes} and releases buffers that are fully sent or empty. */
  void sent(long bytes) {
    sentOfHead += bytes;
    ReplyBuffer first;
    while ((first = head) != null && first.length() <= sentOfHead) {
      sentOfHead -= first.length();
      head = first.detach();
      if (head == null) {
        tail = null;
      }
      first.discardChain();
    }
  }

  /** Releases all buffers after the socket is closed. */
  void discard() {
    ReplyBuffer first = head;
    head = null;
    tail = null;
    sentOfHead = 0;
    if (first != null) {
      first.discardChain();
    }
  }
}

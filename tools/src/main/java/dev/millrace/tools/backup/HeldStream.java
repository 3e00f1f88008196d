package dev.millrace.tools.backup;

import dev.millrace.tools.backup.target.BranchWriter;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;

/**
 * Keeps the newest bytes of the replication stream from the {@link BranchWriter} while the offset
 * of a requested base is not known.
 *
 * <p>A segment must begin at that offset, and a stored segment is never split. The master sends the
 * offset before the stream after it, but on another connection. So the stream may overtake it, and
 * is held back for a moment. If the offset comes later still, that base is not taken.
 *
 * <p>Owned by: one thread.
 */
final class HeldStream implements AutoCloseable {
  static final long MILLIS_MAX = 2000;
  static final long BYTES_MAX = 16 << 20;

  private record Piece(byte[] bytes, long receivedMillis) {}

  private final BranchWriter writer;
  private final Queue<Piece> pieces = new ArrayDeque<>();
  private long heldBytes;

  HeldStream(BranchWriter writer) {
    this.writer = writer;
  }

  /** Holds these bytes, and passes on the oldest ones beyond the limits. */
  void hold(byte[] bytes, int length, long nowMillis) throws IOException {
    if (length > 0) {
      pieces.add(new Piece(Arrays.copyOf(bytes, length), nowMillis));
      heldBytes += length;
    }
    while (heldBytes > BYTES_MAX
        || (!pieces.isEmpty() && nowMillis - pieces.element().receivedMillis >= MILLIS_MAX)) {
      releaseOldest();
    }
  }

  /** Passes on all held bytes. */
  void release() throws IOException {
    while (!pieces.isEmpty()) {
      releaseOldest();
    }
  }

  private void releaseOldest() throws IOException {
    byte[] bytes = pieces.remove().bytes;
    heldBytes -= bytes.length;
    try {
      writer.append(bytes, bytes.length);
    } catch (IOException e) {
      // The writer may lack some of these bytes, so none may follow them (law L2).
      pieces.clear();
      heldBytes = 0;
      throw e;
    }
  }

  /** The offset up to which the stream has arrived. */
  long received() {
    return pieces.isEmpty() ? writer.received() : writer.written() + heldBytes;
  }

  @Override
  public void close() throws IOException {
    release();
  }
}

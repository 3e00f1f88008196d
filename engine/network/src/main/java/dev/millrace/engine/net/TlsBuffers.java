package dev.millrace.engine.net;

import dev.millrace.engine.memory.Region;
import dev.millrace.engine.net.transport.Driver;
import dev.millrace.engine.net.transport.Spans;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;

/**
 * One event loop's buffer pool for TLS encryption and decryption. A connection holds a buffer only
 * while it has a partially received record or unsent records.
 *
 * <p>Owned by: its event loop.
 */
final class TlsBuffers implements AutoCloseable {
  /**
   * An upper bound on the size of a TLS record. During a handshake, reading pauses once this many
   * bytes are buffered.
   */
  static final int RECORD_BYTES_MAX = 32 * 1024;

  private static final int FREE_MAX = 256;

  final Buffer decrypted = new Buffer();
  final Buffer toEncrypt = new Buffer();
  final Spans unencrypted = new Spans();
  private final ArrayDeque<Buffer> free = new ArrayDeque<>();

  /**
   * An off-heap buffer whose data lies in {@code [start, end)}. Its pages use physical memory only
   * once they are written.
   */
  static final class Buffer implements AutoCloseable {
    static final int BYTES = RECORD_BYTES_MAX + Driver.RECEIVE_BYTES + Driver.OVERRUN_BYTES;

    private final Region region = Region.staggered(BYTES);
    private final ByteBuffer view = region.view();
    int start;
    int end;

    long address() {
      return region.address();
    }

    int length() {
      return end - start;
    }

    /** Returns a view of the range. Every call reuses the same ByteBuffer. */
    ByteBuffer view(int from, int to) {
      return view.limit(to).position(from);
    }

    @Override
    public void close() {
      region.close();
    }
  }

  Buffer take() {
    Buffer buffer = free.pollLast();
    return buffer == null ? new Buffer() : buffer;
  }

  void release(Buffer buffer) {
    if (free.size() == FREE_MAX) {
      buffer.close();
    } else {
      buffer.start = 0;
      buffer.end = 0;
      free.addLast(buffer);
    }
  }

  @Override
  public void close() {
    decrypted.close();
    toEncrypt.close();
    free.forEach(Buffer::close);
    free.clear();
  }
}

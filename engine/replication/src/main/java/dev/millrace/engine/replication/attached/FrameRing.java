package dev.millrace.engine.replication.attached;

import dev.millrace.aof.transfer.LinkCompression;
import dev.millrace.aof.zstd.FrameEncoder;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.net.Connection;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Compresses the live replication stream for one replica, and holds the zstd frames until they are
 * written to the socket. Each write is a whole frame, so that the replica can verify the data
 * before applying it.
 *
 * <p>The ring has a fixed size (law L7). It never overwrites an unsent frame, because frames are
 * sent in order and added only while the connection is writable.
 *
 * <p>Owned by: the thread running the {@link BacklogPass}; frames are released on the event loop.
 */
final class FrameRing implements AutoCloseable {
  /** Room for the outstanding output, the next frame, and the space wasted at wrap-around. */
  private static final long RING_BYTES =
      Connection.WRITABLE_BYTES + 2L * FrameEncoder.ENCODED_BYTES_MAX;

  private final Connection connection;
  private final LinkCompression counts;
  private final FrameEncoder encoder = new FrameEncoder();
  private final Region memory = new Region(RING_BYTES);
  private final ByteBuffer ring = memory.view();
  private final Runnable release = this::release;

  /** A reference count: one per unsent frame, plus one until {@link #close}. */
  private final AtomicInteger refCount = new AtomicInteger(1);

  FrameRing(Connection connection, LinkCompression counts) throws IOException {
    this.connection = connection;
    this.counts = counts;
  }

  /**
   * Compresses and sends up to {@link FrameEncoder#PLAIN_BYTES_MAX} bytes, and returns the
   * compressed size. The connection must be writable.
   */
  int write(ByteBuffer plain) {
    if (refCount.get() == 1 || ring.remaining() < FrameEncoder.ENCODED_BYTES_MAX) {
      ring.clear();
    }
    int start = ring.position();
    int plainBytes = plain.remaining();
    encoder.frame(plain, ring);
    int frameBytes = ring.position() - start;
    counts.count(plainBytes, frameBytes);
    refCount.incrementAndGet();
    connection.write(ring.slice(start, frameBytes), release);
    return frameBytes;
  }

  private void release() {
    if (refCount.decrementAndGet() == 0) {
      memory.close();
    }
  }

  /** The memory is freed once the last frame is sent. */
  @Override
  public void close() {
    encoder.close();
    release();
  }
}

package dev.millrace.engine.following.history;

import dev.millrace.backlog.Environment;
import java.io.InterruptedIOException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Gives the live stream priority on the link. While the replica is behind, a fetch takes a tenth of
 * all that arrives, and one read per second if nothing else does.
 *
 * <p>Owned by: the thread that fetches; the executor calls {@link #yieldToStream}.
 */
final class FetchPace {
  private static final int STREAM_BYTES_PER_BYTE = 9;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  private final Environment environment;
  private final LongSupplier streamOffset;
  private volatile boolean isYielding;
  private volatile long receivedBytes;

  /** The offset that the stream must have reached before the next read. */
  private long dueOffset;

  FetchPace(Environment environment, LongSupplier streamOffset) {
    this.environment = environment;
    this.streamOffset = streamOffset;
  }

  void yieldToStream(boolean isBehind) {
    isYielding = isBehind;
  }

  /** Any thread. */
  long receivedBytes() {
    return receivedBytes;
  }

  /** Counts a read, and waits until the next one is due. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // one thread writes
  void received(int bytes) throws InterruptedIOException {
    receivedBytes += bytes;
    long offset = streamOffset.getAsLong();
    long share = (long) STREAM_BYTES_PER_BYTE * bytes;
    // What the stream has gained while this thread slept counts for the next reads.
    dueOffset = Math.clamp(dueOffset, offset - (8L << 20), offset) + share;
    long startNanos = environment.nanoTime();
    try {
      while (isYielding
          && streamOffset.getAsLong() < dueOffset
          && environment.nanoTime() - startNanos < WAIT_NANOS_MAX) {
        environment.sleep(POLL_NANOS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the fetch was interrupted");
    }
  }
}

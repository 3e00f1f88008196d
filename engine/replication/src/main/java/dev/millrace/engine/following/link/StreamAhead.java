package dev.millrace.engine.following.link;

import dev.millrace.aof.files.ScratchFile;
import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Buffers the replication stream in a file while the RDB of a full sync is still loading. The file
 * is unlinked, so it disappears in a crash. That does no harm: the partly loaded dataset is lost
 * too, and the replica requests the stream again.
 *
 * <p>When the file reaches its size limit (law L7), reading stops and the master keeps the rest in
 * its AOF.
 *
 * <p>Threads: a dedicated thread reads from the master; the master link thread consumes the buffer.
 */
final class StreamAhead implements AutoCloseable {
  /** A byte source. Reads between 1 and {@code length} bytes, or returns -1 at EOF. */
  @FunctionalInterface
  interface Source {
    int read(byte[] into, int offset, int length) throws IOException, InterruptedException;
  }

  private static final Logger LOG = LoggerFactory.getLogger(StreamAhead.class);
  private static final int CHUNK_BYTES = 64 << 10;
  private static final long MEMORY_BYTES_MAX = 256L << 20;

  private final Source from;
  private final FileChannel file;
  private final long bytesMax;
  private final Runnable onRead;
  private final Thread thread;

  // The fields below are guarded by this object's monitor. "written" and "taken" are file
  // positions, which are reset to 0 whenever the buffer is drained.
  private long written;
  private long taken;
  private boolean stopping;
  private boolean ended;
  private boolean closed;
  private @Nullable IOException failure;

  /** Read without the monitor, which a thread may hold while it waits for the disk (law L6). */
  private volatile long bufferedBytes;

  /**
   * Creates an empty buffer; {@link #start} starts reading.
   *
   * @param directory where to create the file; null for memory
   * @param bytesMax the maximum number of bytes to buffer
   * @param onRead called after each read
   */
  StreamAhead(
      Environment environment,
      Source from,
      @Nullable Path directory,
      long bytesMax,
      Runnable onRead)
      throws IOException {
    this.from = from;
    this.bytesMax =
        Math.clamp(bytesMax, CHUNK_BYTES, directory == null ? MEMORY_BYTES_MAX : Long.MAX_VALUE);
    this.onRead = onRead;
    this.file = ScratchFile.open(directory);
    this.thread = environment.newThread("master-ahead", this::receive);
  }

  void start() {
    thread.start();
  }

  /** The number of buffered bytes not yet consumed. */
  long bufferedBytes() {
    return bufferedBytes;
  }

  /** Stops buffering after the read in progress. Called once the RDB is loaded. */
  synchronized void stopBuffering() {
    stopping = true;
  }

  /**
   * Blocks for the next buffered bytes; returns -1 at the end.
   *
   * @throws IOException once the buffer is drained, if reading from the master failed
   */
  synchronized int take(byte[] into, int offset, int length)
      throws IOException, InterruptedException {
    while (taken == written && !ended && !closed) {
      wait();
    }
    if (taken == written || closed) {
      if (failure != null) {
        throw failure;
      }
      return -1;
    }
    ByteBuffer buffer = ByteBuffer.wrap(into, offset, (int) Math.min(length, written - taken));
    int n = file.read(buffer, taken);
    taken += n;
    bufferedBytes = written - taken;
    if (taken == written) {
      taken = 0;
      written = 0;
      notifyAll();
    }
    return n;
  }

  private void receive() {
    byte[] chunk = new byte[CHUNK_BYTES];
    try {
      int n = firstBytes(chunk);
      while (append(chunk, n)) {
        n = from.read(chunk, 0, chunk.length);
        onRead.run();
      }
    } catch (IOException e) {
      LOG.debug("stopped buffering the replication stream during the full sync: {}", e.toString());
      end(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      end(null);
    }
  }

  /**
   * Waits for the first byte of the replication stream, skipping keepalive newlines. The wait may
   * be long, because the master sends only the writes made after its snapshot began.
   */
  private int firstBytes(byte[] chunk) throws IOException, InterruptedException {
    while (!isClosed()) {
      try {
        int n = from.read(chunk, 0, 1);
        onRead.run();
        if (chunk[0] != '\n' && chunk[0] != '\r') {
          return n;
        }
      } catch (SocketTimeoutException e) {
        // Ignore the timeout. If the master is dead, the other connection, which carries the RDB,
        // will time out too.
        LOG.debug("no replication stream received yet");
      }
    }
    return 0;
  }

  private synchronized boolean isClosed() {
    return closed;
  }

  /** Buffers a chunk, waiting for space if needed; returns whether to continue reading. */
  private synchronized boolean append(byte[] chunk, int length)
      throws IOException, InterruptedException {
    while (written > 0 && written + length > bytesMax && !closed) {
      wait();
    }
    if (closed) {
      return false;
    }
    ByteBuffer bytes = ByteBuffer.wrap(chunk, 0, length);
    while (bytes.hasRemaining()) {
      written += file.write(bytes, written);
    }
    bufferedBytes = written - taken;
    notifyAll();
    return !stopping;
  }

  private synchronized void end(@Nullable IOException why) {
    if (!ended) {
      ended = true;
      failure = why;
      notifyAll();
    }
  }

  /** Discards the buffer. The source must already be closed or at EOF. */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      notifyAll();
    }
    try {
      if (thread.isAlive()) {
        thread.join();
      }
      file.close();
    } catch (IOException e) {
      LOG.debug("closing: {}", e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

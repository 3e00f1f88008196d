package dev.millrace.engine.following;

import dev.millrace.aof.SegmentPiece;
import dev.millrace.aof.SegmentSource;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.following.link.ChunkPool;
import dev.millrace.engine.persistence.DiskLog;
import dev.millrace.engine.pipeline.RequestRing;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads commands back from our own AOF for a delayed replica. A background thread reads up to an
 * adjustable offset.
 *
 * <p>The thread pins the range that it reads, so retention cannot delete it (law L3). At most
 * {@value ChunkPool#CHUNKS_MAX} chunks are buffered (law L7).
 *
 * <p>Owned by: executor thread; {@link #read} runs on the {@code delayed-read} thread.
 */
final class LogReread implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogReread.class);
  private static final long IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Environment environment;
  private final DiskLog log;
  private final RequestRing requests;
  // Data read from the AOF that has not been applied yet. Each buffer's position is its first
  // unconsumed byte.
  private final ArrayDeque<ByteBuffer> chunks = new ArrayDeque<>();
  private final ChunkPool pool = new ChunkPool();

  private volatile long end;
  private volatile boolean closed;
  private volatile boolean exited;

  /** Creates the reader. Nothing is read until {@link #start}. */
  LogReread(DiskLog log, RequestRing requests) {
    this.environment = log.environment();
    this.log = log;
    this.requests = requests;
  }

  /**
   * Starts the reader thread at {@code offset}. The thread reads nothing until {@link #readUpTo}
   * tells it how far to read.
   */
  LogReread start(long offset) {
    end = offset;
    environment.newThread("delayed-read", () -> read(offset)).start();
    return this;
  }

  // Reader thread

  private void read(long from) {
    try {
      readFrom(from);
    } finally {
      exited = true;
    }
  }

  private void readFrom(long from) {
    long at = from;
    while (!closed) {
      try (SegmentSource source = open(at)) {
        while (!closed) {
          at = readNext(source, at);
        }
      } catch (IOException e) {
        if (!closed) {
          LOG.error("cannot read the AOF at offset {}: {}", at, FileErrors.of(e));
          environment.parkNanos(RETRY_NANOS);
        }
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  private SegmentSource open(long at) throws IOException {
    SegmentedLog current = log.log();
    SegmentSource source = current == null ? null : current.openTransfer(at);
    if (source == null) {
      throw new IOException("the offset is not in the AOF");
    }
    return source;
  }

  private long readNext(SegmentSource source, long at) throws IOException, InterruptedException {
    SegmentPiece piece = end > at ? source.next(Math.min(ChunkPool.CHUNK_BYTES, end - at)) : null;
    if (piece == null) {
      environment.parkNanos(IDLE_NANOS);
      return at;
    }
    byte[] bytes = pool.take();
    if (bytes == null) {
      return at;
    }
    int length = (int) piece.bytes();
    ByteBuffer chunk = ByteBuffer.wrap(bytes, 0, length);
    try {
      if (!piece.file().readFully(chunk, piece.filePosition())) {
        throw new IOException("a segment is truncated");
      }
    } catch (IOException e) {
      pool.release(bytes);
      throw e;
    }
    source.advance(length);
    requests.submit(() -> add(chunk.rewind()));
    return at + length;
  }

  // Executor thread

  /** Queues a chunk; its data is between the buffer's position and limit. */
  void add(ByteBuffer chunk) {
    chunks.add(chunk);
  }

  /** Allows reading up to {@code offset}. */
  void readUpTo(long offset) {
    end = offset;
  }

  /**
   * Returns the next chunk of AOF data without removing it, or null if none has been read. The
   * buffer is backed by an array.
   */
  @Nullable ByteBuffer next() {
    return chunks.peek();
  }

  /** Consumes {@code bytes} bytes of the chunk returned by {@link #next}. */
  void consume(int bytes) {
    ByteBuffer chunk = chunks.element();
    chunk.position(chunk.position() + bytes);
    if (!chunk.hasRemaining()) {
      assert chunk.arrayOffset() == 0;
      chunks.remove();
      pool.release(chunk.array());
    }
  }

  /** Whether a segment begins at {@code offset}. */
  boolean isSegmentStart(long offset) {
    SegmentedLog current = log.log();
    return current != null
        && current.segments().stream().anyMatch(one -> one.range().start() == offset);
  }

  /**
   * Whether the reader thread has released the AOF after {@link #close}. May be called from any
   * thread.
   */
  boolean hasExited() {
    return exited;
  }

  /** Discards the buffered chunks and signals the thread to exit. */
  @Override
  public void close() {
    closed = true;
    chunks.clear();
    pool.close();
  }
}

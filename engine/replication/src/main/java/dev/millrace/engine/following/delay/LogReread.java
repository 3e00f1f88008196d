package dev.millrace.engine.following.delay;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.read.SegmentPiece;
import dev.millrace.aof.read.SegmentSource;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.stream.StreamPipe;
import dev.millrace.engine.persistence.stream.CurrentAof;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads commands back from our own AOF for a delayed replica. A background thread reads up to an
 * adjustable offset.
 *
 * <p>The thread pins the range that it reads, so retention cannot delete it (law L3).
 *
 * <p>Owned by: executor thread; {@link #read} runs on the {@code delayed-read} thread.
 */
public final class LogReread implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogReread.class);
  private static final long IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Environment environment;
  private final CurrentAof aof;
  private final StreamPipe pipe;
  private final ByteBuffer chunk = ByteBuffer.allocate(MasterLink.CHUNK_BYTES);
  private volatile long readOffset;

  private volatile long end;
  private volatile boolean closed;
  private volatile boolean exited;

  /** Creates a reader at {@code offset}. Nothing is read until {@link #start}. */
  public LogReread(CurrentAof aof, StreamPipe pipe, long offset) {
    this.environment = aof.environment();
    this.aof = aof;
    this.pipe = pipe;
    this.readOffset = offset;
    this.end = offset;
  }

  /**
   * Starts the reader thread. The thread reads nothing until {@link #readUpTo} tells it how far to
   * read.
   */
  public LogReread start() {
    environment.newThread("delayed-read", this::read).start();
    return this;
  }

  // Reader thread

  private void read() {
    try (pipe) {
      readUntilClosed();
    } finally {
      exited = true;
    }
  }

  private void readUntilClosed() {
    while (!closed) {
      try (SegmentSource source = open(readOffset)) {
        while (!closed) {
          readNext(source);
        }
      } catch (IOException e) {
        if (!closed) {
          LOG.error("cannot read the AOF at offset {}: {}", readOffset, FileErrors.of(e));
          environment.parkNanos(RETRY_NANOS);
        }
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  private SegmentSource open(long at) throws IOException {
    SegmentedLog current = aof.current();
    SegmentSource source = current == null ? null : current.openTransfer(at);
    if (source == null) {
      throw new IOException("the offset is not in the AOF");
    }
    return source;
  }

  private void readNext(SegmentSource source) throws IOException, InterruptedException {
    long wanted = Math.min(chunk.capacity(), end - readOffset);
    SegmentPiece piece = wanted > 0 ? source.next(wanted) : null;
    if (piece == null) {
      environment.parkNanos(IDLE_NANOS);
      return;
    }
    int length = (int) piece.bytes();
    if (!piece.file().readFully(chunk.clear().limit(length), piece.filePosition())) {
      throw new IOException("a segment is truncated");
    }
    source.advance(length);
    deliver(chunk.array(), length);
  }

  /** Passes on the next bytes of the AOF. */
  public void deliver(byte[] bytes, int length) throws InterruptedException {
    long after = readOffset + length;
    pipe.write(bytes, length);
    readOffset = after;
  }

  // Executor thread

  /** Allows reading up to {@code offset}. */
  void readUpTo(long offset) {
    end = offset;
  }

  /** The commands that have been read and not applied. */
  StreamPipe pipe() {
    return pipe;
  }

  /**
   * Every command or transaction that ends at or before this offset has entered the {@link #pipe}.
   */
  long readOffset() {
    return readOffset;
  }

  /** Whether a segment begins at {@code offset}. */
  boolean isSegmentStart(long offset) {
    SegmentedLog current = aof.current();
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

  /** Discards the buffered commands and signals the thread to exit. */
  @Override
  public void close() {
    closed = true;
    pipe.discard();
  }
}

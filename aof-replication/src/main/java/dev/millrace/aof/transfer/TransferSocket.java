package dev.millrace.aof.transfer;

import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.Sendfile;
import dev.millrace.aof.read.SegmentPiece;
import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A replica's socket during a file transfer. No call waits for the replica: {@link #flush} returns
 * what the next write must wait for, such as a full socket or {@code repl-transfer-max-rate}. It
 * throws if the replica is inactive for {@code repl-timeout}.
 *
 * <p>Owned by: the thread that has the transfer's turn.
 */
final class TransferSocket implements AutoCloseable {
  /** The most that one turn sends. */
  private static final long CHUNK_BYTES_MAX = 1 << 20;

  private final Environment environment;
  private final ReplicaSocket socket;
  private final TransferPeer target;
  private final TransferThreads shared;
  private final ReplicationCounters counters;

  /** What one turn has produced. The next produces nothing until this is sent (law L7). */
  private final ArrayDeque<ByteBuffer> queued = new ArrayDeque<>();

  private Wait afterLastWrite = Wait.NONE;
  private long rateAllowsAtNanos;
  private @Nullable Stall stall;
  private @Nullable ByteBuffer decoded;

  TransferSocket(
      Environment environment,
      ReplicaSocket socket,
      TransferPeer target,
      TransferThreads shared,
      ReplicationCounters counters) {
    this.environment = environment;
    this.socket = socket;
    this.target = target;
    this.shared = shared;
    this.counters = counters;
    this.rateAllowsAtNanos = environment.nanoTime();
  }

  /** How much of {@code bytes} to send in one step. */
  long step(long bytes) {
    long chunk = Math.min(CHUNK_BYTES_MAX, bytes);
    return target.hasPriority() ? chunk : shared.rate().step(chunk, shared.transferCount());
  }

  /** Queues bytes, which must not change until {@link #flush} has nothing to wait for. */
  void queue(ByteBuffer bytes) {
    if (bytes.hasRemaining()) {
      queued.add(bytes);
    }
  }

  void queue(byte[] bytes) {
    queue(ByteBuffer.wrap(bytes));
  }

  void queue(String text) {
    queue(text.getBytes(StandardCharsets.US_ASCII));
  }

  /** Opens the descriptor for sendfile now, because that needs the file's present name. */
  void prepare(SegmentFile file) throws IOException {
    if (socket.hasDescriptor()) {
      int _ = file.descriptor();
    }
  }

  /**
   * Sends the start of a file's range, and returns its length, which is 0 if the socket is full.
   * Call only when {@link #flush} has nothing to wait for.
   */
  long sendSome(SegmentFile file, long position, long bytes) throws IOException {
    long wanted = step(bytes);
    if (!socket.hasDescriptor()) {
      long count = Math.min(wanted, ReplicaSocket.COPY_BYTES);
      afterLastWrite = new Wait.Write(socket.writeFile(file.channel(), position, count));
      return wrote(count);
    }
    long count = Sendfile.transfer(socket.descriptor(), file.descriptor(), position, wanted);
    if (count < wanted) {
      afterLastWrite = new Wait.Socket(socket.descriptor());
    }
    counters.wroteBySendfile(count);
    return count == 0 ? 0 : wrote(count);
  }

  /** As for a file's range. The bytes of a compressed segment are decoded, and queued. */
  long sendSome(SegmentPiece piece) throws IOException {
    if (!piece.isDecoded()) {
      return sendSome(piece.file(), piece.filePosition(), piece.bytes());
    }
    if (decoded == null) {
      decoded = ByteBuffer.allocate(ReplicaSocket.COPY_BYTES);
    }
    decoded.clear().limit((int) Math.min(decoded.capacity(), piece.bytes()));
    int count = piece.file().read(decoded, piece.filePosition());
    queue(decoded.flip());
    return count;
  }

  /** Sends queued bytes. Returns {@link Wait#NONE} once all are written, and more may follow. */
  Wait flush() throws IOException {
    Wait wait = awaitLastWrite();
    if (!wait.equals(Wait.NONE)) {
      return wait;
    }
    long rateNanos = rateAllowsAtNanos - environment.nanoTime();
    if (rateNanos > 0 && !target.hasPriority() && !target.isClosed()) {
      return new Wait.Time(rateNanos);
    }
    ByteBuffer first = queued.peek();
    if (first == null) {
      return Wait.NONE;
    }
    int count = (int) Math.min(step(first.remaining()), ReplicaSocket.COPY_BYTES);
    afterLastWrite = new Wait.Write(socket.writeBytes(first.slice(first.position(), count)));
    if (!first.position(first.position() + count).hasRemaining()) {
      queued.remove();
    }
    wrote(count);
    return afterLastWrite;
  }

  private Wait awaitLastWrite() throws IOException {
    Wait wait = afterLastWrite;
    if (wait instanceof Wait.Write(var written) && written.isDone()) {
      if (written.isCompletedExceptionally()) {
        throw new IOException("cannot send the file to the socket", written.exceptionNow());
      }
      wait = Wait.NONE;
      stall = null;
    }
    // Only the next sendfile shows whether the socket has room.
    afterLastWrite = wait instanceof Wait.Write ? wait : Wait.NONE;
    if (!wait.equals(Wait.NONE)) {
      if (stall == null) {
        stall = new Stall();
      }
      stall.check();
    }
    return wait;
  }

  /** Counts the verification of a file against the rate limit. */
  void verified(long bytes) {
    long nanos = shared.rate().chargeVerifying(bytes, shared.transferCount());
    rateAllowsAtNanos = environment.nanoTime() + nanos;
  }

  private long wrote(long bytes) {
    stall = null;
    counters.wrote(bytes);
    charge(bytes);
    return bytes;
  }

  private void charge(long bytes) {
    if (target.hasPriority()) {
      shared.rate().chargeOthers(bytes);
    } else {
      long nanos = shared.rate().charge(bytes);
      rateAllowsAtNanos = environment.nanoTime() + nanos;
    }
  }

  /** Gives the socket back to its event loop. */
  @Override
  public void close() {
    socket.close();
  }

  /**
   * Times out a replica that neither reads nor sends. A replica may stop reading while it loads the
   * RDB, but it then sends newlines.
   */
  private final class Stall {
    private long bytesSeen = bytesMoved();
    private long sinceNanos = environment.nanoTime();

    /** On a slow link, one write through the event loop can take longer than the timeout. */
    private long bytesMoved() {
      return target.bytesReceived() + socket.bytesSent();
    }

    void check() throws IOException {
      long nowNanos = environment.nanoTime();
      long moved = bytesMoved();
      if (moved != bytesSeen) {
        bytesSeen = moved;
        sinceNanos = nowNanos;
      } else if (nowNanos - sinceNanos > TimeUnit.SECONDS.toNanos(shared.timeoutSeconds())) {
        throw new IOException(
            "the replica neither read nor sent any data for " + shared.timeoutSeconds() + " s");
      }
    }
  }
}

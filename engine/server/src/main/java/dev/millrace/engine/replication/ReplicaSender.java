package dev.millrace.engine.replication;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.retention.Pin;
import dev.millrace.aof.zstd.Envelope;
import dev.millrace.aof.zstd.FrameEncoder;
import dev.millrace.backlog.BacklogReader;
import dev.millrace.backlog.BlockSlice;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.replication.transfer.BaseFile;
import dev.millrace.engine.replication.transfer.LinkCompression;
import dev.millrace.engine.replication.transfer.ReplicationCounters;
import dev.millrace.engine.replication.transfer.Transfer;
import dev.millrace.engine.replication.transfer.TransferTarget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the stream to one replica from the cheapest source: backlog blocks while the replica keeps
 * up, and segment files while it lags.
 *
 * <pre>
 *   start ──► files (transfer thread, sendfile) ──► memory (blocks, by the event loop) ──┐
 *                     ▲                                                                  │
 *                     └────────── the next block was trimmed: it fell behind ◄───────────┘
 * </pre>
 *
 * <p>At any time, either the pump, which passes blocks to the connection, or a transfer that has
 * taken the socket owns the sending side and the next offset. Nothing is buffered per replica (L7):
 * it only references the blocks passed to the connection, at most {@link
 * Connection#WRITABLE_BYTES}, and its reader's current block.
 *
 * <p>A compressed link is pumped by a compression thread, so that the executor, the journal and the
 * event loops never compress. Its frames wait in a {@link FrameRing} instead of the blocks.
 *
 * <p>Owned by: the pumping or transferring thread, one at a time; {@link #close} and {@link
 * #streamGrew} any thread.
 */
final class ReplicaSender implements TransferTarget, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaSender.class);
  private static final int SLICE_BYTES_MAX = FrameEncoder.PLAIN_BYTES_MAX;

  /** Notified of a sender's progress, on any thread. */
  interface Listener {
    /**
     * The base transfer has ended. If {@code sent}, the stream follows unless {@link
     * #endsWithBase}; otherwise the replica disconnected or the file could not be read.
     */
    void baseEnded(ReplicaSender sender, boolean sent);

    /** The replica is now served from the backlog. */
    void caughtUp(ReplicaSender sender);

    /** Sending has failed, and the connection must be closed. */
    void failed(ReplicaSender sender, String reason);
  }

  private final Connection connection;
  private final @Nullable LinkCompression compression;
  private final ReplicaFeeds feeds;
  private final ReplicationCounters counters;
  private final Listener listener;
  private final LongUnaryOperator shownUpTo;

  // Pending pump rounds. The thread that raises this from 0 pumps until it is 0 again, which
  // serializes pumping without a lock.
  private final AtomicInteger rounds = new AtomicInteger();

  private volatile boolean fromMemory;
  private volatile boolean closed;
  private volatile long sentOffset;
  private volatile boolean hasAcknowledged;
  private volatile boolean onlyBase;
  private volatile boolean valkeyFormat;
  private volatile @Nullable Connection first;

  // Accessed only by the pump.
  private @Nullable BacklogReader reader;
  private @Nullable FrameRing frames;
  private boolean waitsForSocket;

  /**
   * Creates a sender for one connection.
   *
   * @param shownUpTo maps the stream's end to the offset that may be sent now; any thread
   */
  ReplicaSender(
      Connection connection,
      @Nullable LinkCompression compression,
      ReplicaFeeds feeds,
      Listener listener,
      LongUnaryOperator shownUpTo) {
    this.compression = compression;
    this.shownUpTo = shownUpTo;
    this.connection = connection;
    this.feeds = feeds;
    this.counters = feeds.counters();
    this.listener = listener;
  }

  /** The offset of the next byte to send; may be slightly stale. Any thread. */
  long sentOffset() {
    return sentOffset;
  }

  /** Null for a plain link. Any thread. */
  @Override
  public @Nullable LinkCompression compression() {
    return compression;
  }

  /** Whether a base is compressed on this link. Any thread. */
  @Override
  public boolean compressesBase() {
    return compression != null && compression.baseFormat() != LinkCompression.BaseFormat.PLAIN;
  }

  /** The replica has sent an ACK. Executor. */
  void acknowledged() {
    hasAcknowledged = true;
  }

  @Override
  public boolean hasAcknowledged() {
    return hasAcknowledged;
  }

  /** Whether the current source is the backlog rather than files. Any thread. */
  boolean isFedFromMemory() {
    return fromMemory;
  }

  /** Sends a line such as {@code +CONTINUE …} ahead of any data started later. Executor. */
  void line(String text) {
    bytes(text.getBytes(StandardCharsets.US_ASCII));
  }

  /** Sends a short byte array, like {@link #line}. */
  void bytes(byte[] few) {
    bytes(few, () -> {});
  }

  /** Sends a short byte array, then runs {@code sent} on any thread. */
  void bytes(byte[] few, Runnable sent) {
    ByteBuffer bytes = ByteBuffer.allocateDirect(few.length);
    bytes.put(few).flip();
    connection.write(bytes, sent);
  }

  /**
   * Starts sending at {@code offset}. Executor.
   *
   * @param from a backlog reader at that offset, or null to send from segment files
   */
  void start(@Nullable BacklogReader from, long offset) {
    if (compression != null) {
      bytes(Envelope.STREAM.bytes());
    }
    if (from != null) {
      follow(from);
      return;
    }
    sentOffset = offset;
    handToTransfer(null, offset);
  }

  /** Starts sending from the backlog at the reader's offset. Executor, or a finishing transfer. */
  void follow(BacklogReader from) {
    sentOffset = from.offset();
    reader = from;
    fromMemory = true;
    pump();
  }

  /** Sends a base, then the stream from the base's offset on. Executor. */
  void startFromBase(BaseFile base, Replica to) {
    valkeyFormat = to.readsValkeyFormat();
    sentOffset = base.offset();
    if (!valkeyFormat && !compressesBase()) {
      // For Valkey, the transfer sends the length after converting the base.
      line("$" + base.bytesToSend() + "\r\n");
    }
    handToTransfer(base, base.offset());
  }

  /** Sends only a base; the stream uses another connection. Executor. */
  void sendOnly(BaseFile base, Replica to) {
    onlyBase = true;
    startFromBase(base, to);
  }

  /**
   * Sets the main connection of this RDB connection. A loading replica sends its keepalives there.
   * Executor.
   */
  void isSecondTo(@Nullable Connection other) {
    first = other;
  }

  /** The bytes received from the replica on both connections. Any thread. */
  @Override
  public long bytesHeard() {
    Connection other = first;
    return connection.bytesRead() + (other == null ? 0 : other.bytesRead());
  }

  /** Whether the base goes through {@code ValkeyBase}. */
  @Override
  public boolean readsValkeyFormat() {
    return valkeyFormat;
  }

  /** The offset up to which the commit rule allows sending. Any thread. */
  @Override
  public long shownUpTo() {
    return shownUpTo.applyAsLong(Long.MAX_VALUE);
  }

  /** Whether nothing follows the base. */
  @Override
  public boolean endsWithBase() {
    return onlyBase;
  }

  /** The stream has grown. Any thread; costs one volatile read when this is not fed from memory. */
  void streamGrew() {
    if (fromMemory) {
      pump();
    }
  }

  /**
   * Fails a link that is blocked on its socket while the data it needs next is deleted. Otherwise
   * it would notice only when the replica reads again; a transfer notices through its pin.
   * Executor.
   */
  void failIfOvertaken() {
    SegmentedLog log = feeds.log().log();
    long offset = sentOffset;
    // The reader's current block is still retained.
    long needed = offset + feeds.backlog().blockBytes();
    if (fromMemory
        && log != null
        && needed < feeds.backlog().held().start()
        && needed < log.held().start()) {
      fail(log.lastLimit().lossAt(offset));
    }
  }

  private void pump() {
    if (rounds.getAndIncrement() != 0) {
      return;
    }
    if (compression != null) {
      feeds.threads().compress(() -> pumpCompressed(1));
      return;
    }
    int done = 1;
    do {
      done = pumpRound(done);
    } while (done != 0);
  }

  /** Runs one round per task, so that a busy link cannot monopolize a thread. */
  private void pumpCompressed(int done) {
    int more = pumpRound(done);
    if (more != 0) {
      feeds.threads().compress(() -> pumpCompressed(more));
    }
  }

  /** Runs one round; returns the number of rounds requested meanwhile. */
  private int pumpRound(int done) {
    BacklogReader from = reader;
    if (closed && from != null) {
      leaveMemory(from);
    } else if (from != null) {
      sendFromBacklog(from);
    }
    return rounds.addAndGet(-done);
  }

  private void sendFromBacklog(BacklogReader from) {
    long end = shownUpTo.applyAsLong(feeds.feeder().limit());
    while (connection.isBelow(feeds.windowBytes())) {
      long most = Math.min(SLICE_BYTES_MAX, end - from.offset());
      BlockSlice slice = most <= 0 ? null : from.next((int) most);
      if (slice == null) {
        break;
      }
      counters.sentFromBacklog(slice.lengthBytes());
      if (compression == null) {
        counters.wrote(slice.lengthBytes());
        connection.write(slice.buffer(), slice::release);
      } else if (!writeFrame(slice, compression)) {
        leaveMemory(from);
        return;
      }
    }
    sentOffset = from.offset();
    if (from.fellBehind()) {
      leaveMemory(from);
      counters.demoted();
      LOG.info(
          "replica {} fell behind the backlog and is now served from the AOF",
          connection.remoteAddress());
      handToTransfer(null, sentOffset);
    } else if (!connection.isBelow(feeds.windowBytes()) && !waitsForSocket && connection.isOpen()) {
      // A closed connection calls back at once, and its event loop would pump for ever.
      waitsForSocket = true;
      connection.whenBelow(feeds.windowBytes() / 2, this::onWritable);
    }
  }

  /** False if the link has failed. */
  private boolean writeFrame(BlockSlice slice, LinkCompression link) {
    try (slice) {
      if (frames == null) {
        frames = new FrameRing(connection, link);
      }
      counters.wrote(frames.write(slice.buffer()));
      return true;
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      fail("cannot compress the replication stream: " + e.getMessage());
      return false;
    }
  }

  private void leaveMemory(BacklogReader from) {
    fromMemory = false;
    reader = null;
    from.close();
    if (frames != null) {
      frames.close();
      frames = null;
    }
  }

  private void onWritable() {
    waitsForSocket = false;
    pump();
  }

  private void handToTransfer(@Nullable BaseFile base, long offset) {
    // L3: retain everything from this offset until the transfer has its own pin.
    SegmentedLog open = feeds.log().log();
    Pin pin = base != null ? base.pin() : open == null ? null : open.pinForReader(offset);
    if (open == null || pin == null) {
      fail(
          open == null
              ? "offset " + offset + " is no longer in the backlog"
              : open.lastLimit().lossAt(offset));
      return;
    }
    var _ =
        connection
            .takeSocket()
            .whenComplete((socket, failure) -> {
              if (socket == null) {
                pin.close();
                if (base != null) {
                  base.close();
                  listener.baseEnded(this, false);
                }
                return;
              }
              feeds
                  .threads()
                  .start(
                      new Transfer(
                          this,
                          socket,
                          new Transfer.Start(base, offset, pin),
                          feeds.backlog(),
                          open,
                          feeds.threads().terms(),
                          counters));
            });
  }

  @Override
  public void baseEnded(boolean isComplete) {
    listener.baseEnded(this, isComplete);
  }

  @Override
  public void caughtUp(BacklogReader from) {
    follow(from);
    listener.caughtUp(this);
  }

  /** Records a transfer's progress. Transfer thread. */
  @Override
  public void progressed(long offset) {
    sentOffset = offset;
  }

  /** Whether {@code read} is still the current AOF. Any thread. */
  @Override
  public boolean isWrittenTo(SegmentedLog read) {
    return feeds.log().log() == read;
  }

  /** Logs the reason and disconnects the replica. Any thread. */
  @Override
  public void fail(String reason) {
    if (!closed) {
      LOG.warn("Disconnecting replica {}: {}", connection.remoteAddress(), reason);
      listener.failed(this, reason);
    }
  }

  @Override
  public boolean isClosed() {
    return closed;
  }

  /** Marks the sender as closed. A running pump or transfer stops at its next check. */
  @Override
  public void close() {
    closed = true;
    pump();
  }
}

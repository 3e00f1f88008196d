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
 * Sends one replica the stream, from wherever it is cheapest: from the backlog's blocks while the
 * replica keeps up, from segment files while it does not.
 *
 * <pre>
 *   start ──► files (transfer thread, sendfile) ──► memory (blocks, by the event loop) ──┐
 *                     ▲                                                                  │
 *                     └────────── the next block was trimmed: it fell behind ◄───────────┘
 * </pre>
 *
 * <p>The right to send is in one place at any time: with the pump, which gives blocks to the
 * connection, or with a transfer that took the socket. The offset of the next byte moves with it.
 * Nothing is buffered per replica (L7): memory in use is the blocks given to the connection, at
 * most {@link Connection#WRITABLE_BYTES}, and the one its reader stands in.
 *
 * <p>A compressed link is pumped by a compression thread, so that the executor, the journal and the
 * event loops never compress. Its frames wait in a {@link FrameRing} in place of the blocks.
 *
 * <p>Owned by: whoever pumps or transfers, one thread at a time; {@link #close} and {@link
 * #streamGrew} are for any thread.
 */
final class ReplicaSender implements TransferTarget, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaSender.class);
  private static final int SLICE_BYTES_MAX = FrameEncoder.PLAIN_BYTES_MAX;

  /** Told how a sender fares, on whatever thread it happens. */
  interface Listener {
    /**
     * The base is sent, and the stream follows unless this {@link #endsWithBase}; or it will never
     * be sent, for the replica is gone or the file cannot be read.
     */
    void baseEnded(ReplicaSender sender, boolean sent);

    /** The replica now follows from memory. */
    void caughtUp(ReplicaSender sender);

    /** Nothing more can be sent: the connection is to be closed. */
    void failed(ReplicaSender sender, String reason);
  }

  private final Connection connection;
  private final @Nullable LinkCompression compression;
  private final ReplicaFeeds feeds;
  private final ReplicationCounters counters;
  private final Listener listener;
  private final LongUnaryOperator shownUpTo;

  // Rounds of the pump asked for and not yet done: whoever raises it from 0 pumps, on its own
  // thread,
  // until it is 0 again, so that pumping is one thread's work at a time without a lock.
  private final AtomicInteger rounds = new AtomicInteger();

  private volatile boolean fromMemory;
  private volatile boolean closed;
  private volatile long sentOffset;
  private volatile boolean hasAcknowledged;
  private volatile boolean onlyBase;
  private volatile boolean valkeyFormat;
  private volatile @Nullable Connection first;

  // The pump's own.
  private @Nullable BacklogReader reader;
  private @Nullable FrameRing frames;
  private boolean waitsForSocket;

  /**
   * A sender for one connection.
   *
   * @param shownUpTo gives how much of a stream with that end may be sent now; any thread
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

  /** Replication offset of the next byte to be sent; any thread, and a little behind the truth. */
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

  /** Whether it is fed from memory at the moment; else from files. Any thread. */
  boolean isFedFromMemory() {
    return fromMemory;
  }

  /**
   * Sends a line such as {@code +CONTINUE …} before anything that is started after it. Executor.
   */
  void line(String text) {
    bytes(text.getBytes(StandardCharsets.US_ASCII));
  }

  /** Sends a few bytes in the same way. */
  void bytes(byte[] few) {
    bytes(few, () -> {});
  }

  /** Sends a few bytes in the same way; {@code sent} is run once they are gone, by any thread. */
  void bytes(byte[] few, Runnable sent) {
    ByteBuffer bytes = ByteBuffer.allocateDirect(few.length);
    bytes.put(few).flip();
    connection.write(bytes, sent);
  }

  /**
   * Starts with the byte at {@code offset}: from memory, or from segment files without a reader.
   * Executor.
   *
   * @param from stands at that offset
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

  /** Starts with the byte at the reader's offset, from memory. Executor, or the transfer's end. */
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
      // For Valkey only the transfer finds out the length.
      line("$" + base.bytesToSend() + "\r\n");
    }
    handToTransfer(base, base.offset());
  }

  /** Sends a base, and nothing after it: the stream goes by another connection. Executor. */
  void sendOnly(BaseFile base, Replica to) {
    onlyBase = true;
    startFromBase(base, to);
  }

  /**
   * This connection is the second one of a replica: while it loads, it says by the first one that
   * it is there. Executor.
   */
  void isSecondTo(@Nullable Connection other) {
    first = other;
  }

  /** How much the replica has said so far, by either connection. Any thread. */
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

  /** The offset from which nothing may be sent yet, because it is not committed. Any thread. */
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
   * Ends a link that waits for its socket while the rest of its stream is deleted. It would find
   * out only after the replica has read on, and a transfer does through its pin. Executor.
   */
  void failIfOvertaken() {
    SegmentedLog log = feeds.log().log();
    long offset = sentOffset;
    // A reader keeps the block that it is in.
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

  /** One round per task, so that a busy link does not keep a thread from the others. */
  private void pumpCompressed(int done) {
    int more = pumpRound(done);
    if (more != 0) {
      feeds.threads().compress(() -> pumpCompressed(more));
    }
  }

  /** One round; returns the rounds asked for meanwhile. */
  private int pumpRound(int done) {
    BacklogReader from = reader;
    if (closed && from != null) {
      leaveMemory(from);
    } else if (from != null) {
      give(from);
    }
    return rounds.addAndGet(-done);
  }

  private void give(BacklogReader from) {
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
      connection.whenBelow(feeds.windowBytes() / 2, this::socketTookSome);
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

  private void socketTookSome() {
    waitsForSocket = false;
    pump();
  }

  private void handToTransfer(@Nullable BaseFile base, long offset) {
    // L3: from here until the transfer has a pin of its own, nothing at or after the offset goes.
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

  /** How far a transfer has come. Transfer thread. */
  @Override
  public void progressed(long offset) {
    sentOffset = offset;
  }

  /** Whether the stream still goes on in this log, and in no other. Any thread. */
  @Override
  public boolean isWrittenTo(SegmentedLog read) {
    return feeds.log().log() == read;
  }

  /** Nothing more can be sent. Any thread. */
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

  /** The connection is gone: whatever is under way ends at its next look. */
  @Override
  public void close() {
    closed = true;
    pump();
  }
}

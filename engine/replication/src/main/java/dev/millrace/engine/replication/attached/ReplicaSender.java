package dev.millrace.engine.replication.attached;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.transfer.BaseDelivery;
import dev.millrace.aof.transfer.BaseFile;
import dev.millrace.aof.transfer.LinkCompression;
import dev.millrace.aof.transfer.Transfer;
import dev.millrace.aof.transfer.TransferTarget;
import dev.millrace.aof.zstd.Envelope;
import dev.millrace.backlog.BacklogReader;
import dev.millrace.backlog.SendLoop;
import dev.millrace.backlog.SendLoop.State;
import dev.millrace.engine.net.Connection;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the replication stream to one replica from the cheapest source: backlog blocks while the
 * replica keeps up, and AOF segment files while it lags.
 *
 * <pre>
 *   start ──► files (transfer thread, sendfile) ──► memory (blocks, by the event loop) ──┐
 *                     ▲                                                                  │
 *                     └────────── the next block was trimmed: it fell behind ◄───────────┘
 * </pre>
 *
 * <p>A {@link BacklogPass} queues blocks on the connection, and a {@link Transfer} writes files
 * directly to the socket. The {@link SendLoop} has the state, and ensures that they never run at
 * the same time. On a compressed link the passes run on a compression thread, so that the executor,
 * the journal and the event loops never compress.
 *
 * <p>Threads: as each method states.
 */
public final class ReplicaSender implements TransferTarget, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaSender.class);
  private static final long FINISH_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Notified of a sender's progress, on any thread. */
  public interface Listener {
    /**
     * Called when the RDB transfer ends. The replication stream follows if the transfer succeeded,
     * unless this connection carries only the RDB.
     *
     * @param sent false if the replica disconnected or the file could not be read
     */
    void baseEnded(ReplicaSender sender, boolean sent);

    /** The replica is now served from the backlog. */
    void caughtUp(ReplicaSender sender);

    /** Sending has failed, and the connection must be closed. */
    void failed(ReplicaSender sender, String reason);
  }

  /** What the replica's ACKs have shown. */
  private enum Standing {
    /** No ACK has arrived on this connection. The replica may still be loading its base. */
    UNKNOWN,
    CATCHING_UP,
    CURRENT
  }

  private final Connection connection;
  private final @Nullable LinkCompression compression;
  private final ReplicaFeeds feeds;
  private final Listener listener;
  private final LongUnaryOperator sendLimit;
  private final Keepalive keepalive;

  private final SendLoop<BacklogReader> loop;

  // Written by whatever is sending.
  private volatile long sentOffset;
  private volatile long handedOffset;

  // Written by the executor.
  private volatile Standing standing = Standing.UNKNOWN;
  private volatile long finalOffset = Long.MAX_VALUE;
  private volatile @Nullable Connection mainConnection;

  // Written by the executor before the feeder gets this sender.
  private boolean precedesReplies;

  // When finishAt was first called. Executor thread.
  private long finishingSinceNanos;

  /**
   * Creates a sender for one connection.
   *
   * @param sendLimit takes an end offset and returns how far the stream may be sent now, for
   *     example {@code min(end, commitOffset)}. Any thread may call this function.
   */
  ReplicaSender(
      Connection connection,
      @Nullable LinkCompression compression,
      ReplicaFeeds feeds,
      Listener listener,
      LongUnaryOperator sendLimit) {
    this.compression = compression;
    this.sendLimit = sendLimit;
    this.connection = connection;
    this.keepalive = new Keepalive(connection);
    this.feeds = feeds;
    this.listener = listener;
    this.loop =
        new SendLoop<>(
            new BacklogPass(this, connection, compression, feeds),
            compression == null ? null : feeds.threads()::compress);
  }

  /** The offset of the next byte to send; may be slightly stale. Any thread. */
  public long sentOffset() {
    return sentOffset;
  }

  /** The link's compression state; null if the link is uncompressed. Any thread. */
  @Override
  public @Nullable LinkCompression compression() {
    return compression;
  }

  /** Records that the replica has sent an ACK. Executor thread. */
  void acknowledged() {
    if (standing == Standing.UNKNOWN) {
      standing = Standing.CATCHING_UP;
    }
  }

  @Override
  public boolean hasAcknowledged() {
    return standing != Standing.UNKNOWN;
  }

  /** Ranks the replica's transfers, once it has sent an ACK. Executor thread. */
  public void rank(boolean hasPriority) {
    if (hasAcknowledged()) {
      standing = hasPriority ? Standing.CURRENT : Standing.CATCHING_UP;
    }
  }

  @Override
  public boolean hasPriority() {
    return standing == Standing.CURRENT;
  }

  /**
   * Makes replies wait until their writes were handed to this socket, while the replica keeps up.
   */
  public void precedeReplies() {
    precedesReplies = true;
  }

  /** See {@link ReplyOrder.Recipients#handedOffset}. Any thread. */
  long handedOffset() {
    return precedesReplies && hasAcknowledged() && loop.state() == State.LIVE
        ? handedOffset
        : Long.MAX_VALUE;
  }

  /**
   * Sends the stream up to {@code end}, and then closes the connection. A transfer goes on too,
   * because the replica may already have all of its base. Executor thread.
   */
  public void finishAt(long end) {
    if (finalOffset == Long.MAX_VALUE) {
      finishingSinceNanos = feeds.aof().environment().nanoTime();
      finalOffset = sendLimit.applyAsLong(end);
    }
    streamGrew();
  }

  /** Ends {@link #finishAt} for a replica that does not catch up in time. Executor thread. */
  public void closeIfOverdue() {
    if (finalOffset != Long.MAX_VALUE
        && loop.state() != State.LIVE
        && feeds.aof().environment().nanoTime() - finishingSinceNanos >= FINISH_NANOS) {
      close();
      connection.close();
    }
  }

  /** Whether the current source is the backlog rather than files. Any thread. */
  boolean isFedFromMemory() {
    return loop.isInMemory();
  }

  /** Runs from the request for a base until its header. */
  public Keepalive keepalive() {
    return keepalive;
  }

  @Override
  public void baseBegins() {
    keepalive.stop();
  }

  /**
   * Sends a reply line such as {@code +CONTINUE …}. It precedes any RDB or stream that is started
   * later. Executor thread.
   */
  public void sendLine(String text) {
    bytes(text.getBytes(StandardCharsets.US_ASCII));
  }

  /** Sends a short byte array, like {@link #sendLine}. */
  public void bytes(byte[] data) {
    bytes(data, () -> {});
  }

  /** Sends a short byte array, then runs {@code sent} on any thread. */
  public void bytes(byte[] data, Runnable sent) {
    ByteBuffer bytes = ByteBuffer.allocateDirect(data.length);
    bytes.put(data).flip();
    connection.write(bytes, sent);
  }

  /**
   * Starts sending the replication stream at {@code offset}. Call on the executor thread.
   *
   * @param from a backlog reader at that offset, or null to send from the AOF's segment files
   */
  public void start(@Nullable BacklogReader from, long offset) {
    if (compression != null) {
      bytes(Envelope.STREAM.bytes());
    }
    if (from != null) {
      follow(from, offset);
      return;
    }
    handToTransfer(null, offset);
  }

  /**
   * Continues at {@code offset} from the backlog. Called by the executor, or by a transfer thread
   * that has caught up.
   */
  private void follow(BacklogReader from, long offset) {
    handedOffset = offset;
    sentOffset = offset;
    try {
      loop.enterBacklog(from);
    } catch (AssertionError defect) {
      from.close();
      failByDefect(defect);
    }
  }

  /**
   * Sends a base snapshot, then the replication stream from the snapshot's offset. Call on the
   * executor thread.
   */
  public void startFromBase(BaseFile base, Replica to) {
    sendBase(base, to, BaseDelivery.Next.STREAM);
  }

  /**
   * Sends a base snapshot, but not the replication stream, which uses another connection. Executor
   * thread.
   */
  public void sendBaseOnly(BaseFile base, Replica to) {
    sendBase(base, to, BaseDelivery.Next.NOTHING);
  }

  private void sendBase(BaseFile base, Replica to, BaseDelivery.Next next) {
    handToTransfer(
        new BaseDelivery(base, to.options().readsValkeyFormat() ? ValkeyBase::new : null, next),
        base.offset());
  }

  /**
   * Links this RDB connection to the replica's main connection, on which a loading replica sends
   * its keepalives. Executor thread.
   */
  public void pairWith(@Nullable Connection other) {
    mainConnection = other;
  }

  /** The bytes received from the replica, on its main and RDB connections together. Any thread. */
  @Override
  public long bytesReceived() {
    Connection other = mainConnection;
    return connection.bytesRead() + (other == null ? 0 : other.bytesRead());
  }

  /**
   * Returns the highest offset that this replica may receive. Some replicas may receive only
   * committed writes. Any thread.
   */
  @Override
  public long sendLimit() {
    return sendLimit(Long.MAX_VALUE);
  }

  /** The same, but no more than {@code end}. */
  long sendLimit(long end) {
    return Math.min(sendLimit.applyAsLong(end), finalOffset);
  }

  /** Whether the connection ends once the stream is sent up to this offset. Any thread. */
  boolean isFinalOffset(long offset) {
    return offset >= finalOffset;
  }

  /** Sends newly appended stream data. Any thread. */
  void streamGrew() {
    loop.wake();
  }

  SendLoop<BacklogReader> loop() {
    return loop;
  }

  /**
   * Disconnects the replica if the data that it needs next was deleted from both the backlog and
   * the AOF. The send loop cannot detect this for a stalled replica, because the loop does not run
   * while the socket buffer is full. A transfer from AOF files needs no such check, because its
   * {@link Pin} reports the deletion. Executor thread.
   */
  public void failIfTrimmed() {
    SegmentedLog log = feeds.aof().current();
    long offset = sentOffset;
    // Check whether the next backlog block is still available. The current block always is, because
    // this sender holds a reference to it.
    long needed = offset + feeds.backlog().blockBytes();
    if (loop.isInMemory()
        && log != null
        && needed < feeds.backlog().held().start()
        && needed < log.held().start()) {
      fail(log.retention().lastLimit().lossAt(offset));
    }
  }

  /** Called by the event loop once it has offered the stream up to an offset to the socket. */
  void handed(long offset) {
    handedOffset = offset;
    feeds.feeder().handed();
  }

  /** Called in a pass whose next block has left the backlog. */
  void fellBehind() {
    feeds.counters().demoted();
    LOG.info(
        "replica {} fell behind the backlog and is now served from the AOF",
        connection.remoteAddress());
    handToTransfer(null, sentOffset);
  }

  private void handToTransfer(@Nullable BaseDelivery base, long offset) {
    sentOffset = offset;
    try {
      loop.enterFiles();
    } catch (AssertionError defect) {
      // The transfer finds the sender closed, and releases the base.
      failByDefect(defect);
    }
    // Pin the AOF now, so that this offset is not deleted before the transfer starts (law L3).
    SegmentedLog open = feeds.aof().current();
    Pin pin = base != null ? base.file().pin() : open == null ? null : open.pinForReader(offset);
    if (open == null || pin == null) {
      fail(
          open == null
              ? "offset " + offset + " is no longer in the backlog"
              : open.retention().lastLimit().lossAt(offset));
      return;
    }
    var _ =
        connection
            .takeSocket()
            .whenComplete((socket, failure) -> {
              if (socket == null) {
                pin.close();
                if (base != null) {
                  base.file().close();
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
                          feeds.threads(),
                          feeds.counters()));
            });
  }

  @Override
  public void baseEnded(boolean isComplete) {
    listener.baseEnded(this, isComplete);
  }

  @Override
  public void caughtUp(BacklogReader from) {
    follow(from, sentOffset);
    listener.caughtUp(this);
  }

  /** Records the progress of a transfer or a pass. */
  @Override
  public void progressed(long offset) {
    sentOffset = offset;
  }

  /** Whether the given AOF is still the server's current AOF. Any thread. */
  @Override
  public boolean isCurrentLog(SegmentedLog read) {
    return feeds.aof().current() == read;
  }

  /** Logs the reason and disconnects the replica. Any thread. */
  @Override
  public void fail(String reason) {
    if (!isClosed()) {
      LOG.warn("Disconnecting replica {}: {}", connection.remoteAddress(), reason);
      listener.failed(this, reason);
    }
  }

  @Override
  public void failByDefect(Throwable defect) {
    LOG.error(
        "Disconnecting replica {} after an internal error; please report it",
        connection.remoteAddress(),
        defect);
    listener.failed(this, "an internal error occurred");
    close();
  }

  @Override
  public boolean isClosed() {
    return loop.state() == State.CLOSED;
  }

  /** Marks the sender as closed. A running pass or transfer stops at its next check. */
  @Override
  public void close() {
    loop.close();
  }
}

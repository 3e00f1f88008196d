package dev.millrace.engine.replication.transfer;

import dev.millrace.aof.SegmentPiece;
import dev.millrace.aof.SegmentSource;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.directory.StoredFrames;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.retention.Pin;
import dev.millrace.aof.zstd.Envelope;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.BacklogReader;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.net.TakenSocket;
import dev.millrace.engine.persistence.GrowingBase;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Serves a replica from files: first the base snapshot in a full sync, then AOF segments. Once the
 * backlog holds the replica's next offset, the {@link TransferTarget} continues from memory at
 * exactly that offset.
 *
 * <p>A slow replica occupies this thread and disk space, but no memory. {@link TransferSocket}
 * decides when to disconnect the replica.
 *
 * <p>Owned by: one transfer thread.
 */
public final class Transfer implements Runnable {
  private static final int VERIFY_COST_DIVISOR = 4;

  /**
   * An AOF segment is verified before it is sent, and the replica receives nothing meanwhile. So
   * the rate limit may slow verification by at most this much per byte, or 2 s for 64 MB.
   */
  private static final long VERIFYING_NANOS_PER_BYTE_MAX = 30;

  private static final long ACK_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final long JOURNAL_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final Environment environment;
  private final TransferTarget sender;
  private final TakenSocket socket;
  private final @Nullable BaseFile base;
  private final long offset;
  private final Pin pin;
  private final Backlog backlog;
  private final SegmentedLog log;
  private final TransferThreads.Settings settings;
  private final ReplicationCounters counters;

  /**
   * Where a transfer begins.
   *
   * @param base sent first, for a full sync; otherwise null
   * @param offset where the stream begins, after the base if there is one
   * @param pin keeps the AOF from that offset on
   */
  public record Start(@Nullable BaseFile base, long offset, Pin pin) {}

  public Transfer(
      TransferTarget sender,
      TakenSocket socket,
      Start start,
      Backlog backlog,
      SegmentedLog log,
      TransferThreads.Settings settings,
      ReplicationCounters counters) {
    this.environment = log.environment();
    this.sender = sender;
    this.socket = socket;
    this.base = start.base();
    this.offset = start.offset();
    this.pin = start.pin();
    this.backlog = backlog;
    this.log = log;
    this.settings = settings;
    this.counters = counters;
  }

  @Override
  public void run() {
    long started = environment.nanoTime();
    BacklogReader reader = null;
    try (socket) {
      reader = send();
    } catch (IOException | RuntimeException | AssertionError e) {
      sender.fail("the transfer from disk ended: " + FileErrors.of(e));
    } finally {
      if (base != null) {
        base.close();
      }
      counters.transferred(environment.nanoTime() - started);
    }
    if (reader != null) {
      sender.caughtUp(reader);
    }
  }

  private @Nullable BacklogReader send() throws IOException {
    try (pin;
        SegmentSource opened = log.openTransfer(offset, this::throttleVerification)) {
      if (opened == null) {
        throw new IOException(log.retention().lastLimit().lossAt(offset));
      }
      // The pin is no longer needed. From now on, the open SegmentSource keeps the unread AOF
      // segments from being deleted (laws L3, L4).
      pin.close();
      TransferSocket out =
          new TransferSocket(environment, socket, sender, opened, settings, counters);
      LinkCompression link = sender.compression();
      try (TransferEncoder encoder = link == null ? null : new TransferEncoder(out, link)) {
        if (base != null) {
          sendBase(base, out, encoder);
          if (sender.endsWithBase()) {
            return null;
          }
          beginStream(base, out);
        }
        return sendLog(opened, out, encoder);
      }
    }
  }

  private void sendBase(BaseFile from, TransferSocket out, @Nullable TransferEncoder encoder)
      throws IOException {
    boolean complete = false;
    GrowingBase growing = from.growing();
    GrowingBaseReader reader =
        growing == null ? null : new GrowingBaseReader(environment, growing, out, sender);
    try (SegmentFile file = open(from, reader)) {
      if (reader == null) {
        awaitCommit(from.offset(), out);
      }
      BaseTransfer rdb = new BaseTransfer(environment, file, from, out, counters);
      if (sender.marksEndOf(from)) {
        rdb.sendMarked(
            sender.readsValkeyFormat(), sender.compressesBase() ? encoder : null, reader);
      } else {
        rdb.sendPlain(sender.readsValkeyFormat());
      }
      complete = true;
    } finally {
      from.close();
      sender.baseEnded(complete);
    }
  }

  private static SegmentFile open(BaseFile from, @Nullable GrowingBaseReader reader)
      throws IOException {
    SegmentFile draft = reader == null ? null : reader.open();
    return draft == null ? from.open() : draft;
  }

  private void beginStream(BaseFile sent, TransferSocket out) throws IOException {
    // After an EOF marker, send nothing until the replica's first ACK. The replica expects the
    // marker at the very end of a read, and would miss it if more data followed.
    while (sender.marksEndOf(sent) && !sender.hasAcknowledged()) {
      out.requireOpen();
      environment.parkNanos(ACK_WAIT_NANOS);
    }
    if (sender.compression() != null) {
      out.send(Envelope.STREAM.bytes());
    }
  }

  /**
   * Some replicas may receive only committed writes. For such a replica, waits until the commit
   * offset reaches {@code end}.
   */
  private void awaitCommit(long end, TransferSocket out) throws IOException {
    while (sender.sendLimit() < end) {
      out.requireOpen();
      environment.parkNanos(JOURNAL_WAIT_NANOS);
    }
  }

  private @Nullable BacklogReader sendLog(
      SegmentSource source, TransferSocket out, @Nullable TransferEncoder encoder)
      throws IOException {
    while (!sender.isClosed()) {
      BacklogReader reader = source.handOver(backlog, backlog.blockBytes());
      if (reader != null) {
        return reader;
      }
      awaitCommit(source.offset() + 1, out);
      long sent = sendNext(source, out, encoder);
      if (sent > 0) {
        source.advance(sent);
        counters.sentFromLog(sent);
        sender.progressed(source.offset());
        continue;
      }
      // The AOF has nothing more to send, but the in-memory backlog may hold newer data. Try to
      // switch to the backlog, whatever the replica's lag.
      reader = source.handOver(backlog, Long.MAX_VALUE);
      if (reader != null) {
        return reader;
      }
      if (!sender.isCurrentLog(log)) {
        // The server has switched to a new AOF. Fail this transfer, so that the replica reconnects
        // and is served from the new AOF.
        throw new IOException(
            "the replication stream continues in a new AOF at offset " + source.offset());
      }
      environment.parkNanos(JOURNAL_WAIT_NANOS);
    }
    return null;
  }

  /**
   * Sends the next chunk of the AOF. Returns the number of stream bytes sent, or 0 if the AOF has
   * no more yet.
   */
  private long sendNext(SegmentSource source, TransferSocket out, @Nullable TransferEncoder encoder)
      throws IOException {
    long committed = Math.max(source.offset() + 1, sender.sendLimit());
    if (encoder != null) {
      StoredFrames frames = source.nextFrames(out.step(Long.MAX_VALUE), committed);
      if (frames != null) {
        return encoder.sendStored(frames);
      }
    }
    SegmentPiece piece = source.next(committed - source.offset());
    if (piece == null) {
      return 0;
    }
    return encoder == null ? out.sendSome(piece) : encoder.sendFrame(piece);
  }

  /**
   * Throttles the verification of a segment by the transfer rate limit. Only a fraction of the
   * verified bytes counts toward the limit, because verifying is cheaper than sending.
   */
  private void throttleVerification(long bytes) {
    long costMax = settings.rateLimit().bytesIn(bytes * VERIFYING_NANOS_PER_BYTE_MAX);
    settings.rateLimit().throttle(Math.min(bytes / VERIFY_COST_DIVISOR, costMax), sender::isClosed);
  }
}

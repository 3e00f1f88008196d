package dev.millrace.engine.replication.transfer;

import dev.millrace.aof.SegmentSource;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.retention.Pin;
import dev.millrace.aof.zstd.Envelope;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.BacklogReader;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.net.TakenSocket;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Serves a replica from files: first the base snapshot in a full sync, then AOF segments. Once the
 * backlog holds the replica's next offset, the {@link TransferTarget} continues from memory at
 * exactly that offset.
 *
 * <p>It works in short turns, and returns instead of waiting. So a slow replica occupies disk space
 * and fixed buffers, but no thread.
 *
 * <p>Owned by: the thread that has its turn.
 */
public final class Transfer implements TurnTaker {
  private static final Wait FOR_ACK = new Wait.Time(TimeUnit.MILLISECONDS.toNanos(5));

  private enum Stage {
    NEW,
    BASE,
    /** The base is sent, and the stream has not begun. */
    AFTER_BASE,
    STREAM
  }

  /**
   * Where a transfer begins.
   *
   * @param base sent first, for a full sync; otherwise null
   * @param offset where the stream begins, after the base if there is one
   * @param pin keeps the AOF from that offset on
   */
  public record Start(@Nullable BaseDelivery base, long offset, Pin pin) {}

  private final Environment environment;
  private final TransferTarget target;
  private final TransferSocket socket;
  private final Start start;
  private final Backlog backlog;
  private final SegmentedLog log;
  private final ReplicationCounters counters;
  private final long startedNanos;
  private Stage stage = Stage.NEW;
  private @Nullable SegmentSource source;
  private @Nullable TransferEncoder encoder;
  private @Nullable BaseTransfer base;
  private @Nullable StreamTransfer stream;
  private @Nullable BacklogReader successor;

  public Transfer(
      TransferTarget target,
      TakenSocket socket,
      Start start,
      Backlog backlog,
      SegmentedLog log,
      TransferThreads shared,
      ReplicationCounters counters) {
    this.environment = log.environment();
    this.target = target;
    this.socket = new TransferSocket(environment, socket, target, shared, counters);
    this.start = start;
    this.backlog = backlog;
    this.log = log;
    this.counters = counters;
    this.startedNanos = environment.nanoTime();
  }

  @Override
  public boolean isInSync() {
    return target.isInSync();
  }

  @Override
  public Wait takeTurn() {
    Wait wait;
    try {
      wait = work();
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      cancel(FileErrors.of(e));
      return Wait.ENDED;
    } catch (AssertionError defect) {
      target.failByDefect(defect);
      wait = Wait.ENDED;
    }
    if (wait instanceof Wait.Ended) {
      end();
    }
    return wait;
  }

  @Override
  public void cancel(String reason) {
    target.fail("the transfer from disk ended: " + reason);
    end();
  }

  private Wait work() throws IOException {
    Wait wait = socket.flush();
    // A tool may disconnect as soon as it has the last byte of the base, and that is no failure.
    if (wait.equals(Wait.NONE) && stage == Stage.BASE && Objects.requireNonNull(base).isQueued()) {
      return endBase();
    }
    requireOpen();
    if (!wait.equals(Wait.NONE)) {
      return wait;
    }
    wait =
        switch (stage) {
          case NEW -> open();
          case BASE -> Objects.requireNonNull(base).step();
          case AFTER_BASE -> beginStream();
          case STREAM -> sendStream();
        };
    return wait.equals(Wait.NONE) ? socket.flush() : wait;
  }

  /** Throws if the replica has disconnected or its AOF segments are no longer retained. */
  private void requireOpen() throws IOException {
    if (source != null) {
      source.requireHeld();
    }
    if (target.isClosed()) {
      throw new IOException("the replica has disconnected");
    }
  }

  private Wait open() throws IOException {
    SegmentSource opened = log.openForReplica(start.offset());
    if (opened == null) {
      throw new IOException(log.retention().lastLimit().lossAt(start.offset()));
    }
    source = opened;
    // From now on the source keeps the unread segments from being deleted (laws L3, L4).
    start.pin().close();
    LinkCompression link = target.compression();
    encoder = link == null ? null : new TransferEncoder(socket, link);
    stream = new StreamTransfer(opened, socket, encoder, target, counters);
    BaseDelivery delivery = start.base();
    if (delivery != null) {
      base = new BaseTransfer(environment, delivery, socket, encoder, target, counters);
    }
    stage = delivery == null ? Stage.STREAM : Stage.BASE;
    return Wait.NONE;
  }

  private Wait endBase() throws IOException {
    BaseDelivery delivery = Objects.requireNonNull(start.base());
    Objects.requireNonNull(base).close();
    delivery.file().close();
    stage = Stage.AFTER_BASE;
    target.baseEnded(true);
    return delivery.next() == BaseDelivery.Next.STREAM ? Wait.NONE : Wait.ENDED;
  }

  private Wait beginStream() {
    // After an EOF marker, send nothing until the replica's first ACK. The replica expects the
    // marker at the very end of a read, and would miss it if more data followed.
    if (Objects.requireNonNull(base).marksEnd() && !target.hasAcknowledged()) {
      return FOR_ACK;
    }
    if (encoder != null) {
      socket.queue(Envelope.STREAM.bytes());
    }
    stage = Stage.STREAM;
    return Wait.NONE;
  }

  private Wait sendStream() throws IOException {
    StreamTransfer segments = Objects.requireNonNull(stream);
    successor = segments.handOver(backlog, backlog.blockBytes());
    if (successor != null) {
      return Wait.ENDED;
    }
    if (!segments.isAllowedMore()) {
      return StreamTransfer.FOR_JOURNAL;
    }
    if (segments.step()) {
      return Wait.NONE;
    }
    // The AOF has nothing more to send, but the backlog may hold newer data. Try to switch to the
    // backlog, whatever the replica's lag.
    successor = segments.handOver(backlog, Long.MAX_VALUE);
    if (successor == null && !target.isCurrentLog(log)) {
      // The replica reconnects, and is then served from the new AOF.
      throw new IOException(
          "the replication stream continues in a new AOF at offset " + segments.offset());
    }
    return successor == null ? StreamTransfer.FOR_JOURNAL : Wait.ENDED;
  }

  private void end() {
    try (socket;
        Pin _ = start.pin();
        SegmentSource _ = source;
        TransferEncoder _ = encoder;
        BaseTransfer _ = base) {
      BaseDelivery delivery = start.base();
      if (delivery != null && (stage == Stage.NEW || stage == Stage.BASE)) {
        delivery.file().close();
        target.baseEnded(false);
      }
    } catch (IOException | RuntimeException | AssertionError e) {
      target.fail("the transfer from disk ended: " + FileErrors.of(e));
    }
    counters.transferred(environment.nanoTime() - startedNanos);
    if (successor != null) {
      target.caughtUp(successor);
    }
  }
}

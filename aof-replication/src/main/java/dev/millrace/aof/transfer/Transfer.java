package dev.millrace.aof.transfer;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.read.SegmentSource;
import dev.millrace.aof.zstd.Envelope;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.BacklogReader;
import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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
  private static final Logger LOG = LoggerFactory.getLogger(Transfer.class);
  private static final Wait FOR_ACK = new Wait.Time(TimeUnit.MILLISECONDS.toNanos(5));

  /** Each stage holds what it works with, and passes the rest on to the next. */
  private sealed interface Stage {}

  /** Only the pin of the {@link Start} is held. */
  private record Pinned() implements Stage {}

  private sealed interface Reading extends Stage {
    Source source();
  }

  private record Base(Source source, BaseDelivery delivery, BaseTransfer sending)
      implements Reading {}

  private record AfterBase(Source source, boolean hasEndMarker) implements Reading {}

  private record Stream(Source source, StreamTransfer sending) implements Reading {}

  private record CaughtUp(Source source, BacklogReader successor) implements Reading {}

  private record Ended() implements Stage {}

  /** The segments to send, and their encoder on a compressed link. */
  private record Source(SegmentSource segments, @Nullable TransferEncoder encoder) {}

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
  private Stage stage = new Pinned();

  public Transfer(
      TransferTarget target,
      ReplicaSocket socket,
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
  public boolean hasPriority() {
    return target.hasPriority();
  }

  @Override
  public Wait takeTurn() {
    try {
      Wait wait = work();
      if (!(wait instanceof Wait.Ended)) {
        return wait;
      }
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      cancel(FileErrors.of(e));
      return Wait.ENDED;
    } catch (AssertionError defect) {
      target.failByDefect(defect);
      end("an internal error occurred");
      return Wait.ENDED;
    }
    end("nothing more is sent from files");
    return Wait.ENDED;
  }

  @Override
  public void cancel(String reason) {
    target.fail("the transfer from disk ended: " + reason);
    end(reason);
  }

  private void enter(Stage next, String reason) {
    LOG.debug(
        "Transfer from offset {}: {} -> {}, because {}",
        start.offset(),
        stage.getClass().getSimpleName(),
        next.getClass().getSimpleName(),
        reason);
    stage = next;
  }

  private Wait work() throws IOException {
    Wait wait = socket.flush();
    // A tool may disconnect as soon as it has the last byte of the base, and that is no failure.
    if (wait.equals(Wait.NONE) && stage instanceof Base base && base.sending.isQueued()) {
      return endBase(base);
    }
    if (stage instanceof Reading reading) {
      reading.source().segments.requireHeld();
    }
    if (target.isClosed()) {
      throw new IOException("the replica has disconnected");
    }
    if (!wait.equals(Wait.NONE)) {
      return wait;
    }
    wait =
        switch (stage) {
          case Pinned _ -> open();
          case Base base -> base.sending.step();
          case AfterBase after -> awaitStream(after);
          case Stream stream -> sendStream(stream);
          case CaughtUp _, Ended _ -> throw new AssertionError("a turn after the last");
        };
    return wait.equals(Wait.NONE) ? socket.flush() : wait;
  }

  private Wait open() throws IOException {
    SegmentSource segments = log.openForReplica(start.offset());
    if (segments == null) {
      throw new IOException(log.retention().lastLimit().lossAt(start.offset()));
    }
    // From now on the source keeps the unread segments from being deleted (laws L3, L4).
    start.pin().close();
    TransferEncoder encoder = null;
    try {
      LinkCompression link = target.compression();
      encoder = link == null ? null : new TransferEncoder(socket, link);
      return begin(new Source(segments, encoder));
    } catch (IOException | RuntimeException | Error e) {
      // No stage holds them yet.
      try (segments;
          TransferEncoder _ = encoder) {
        throw e;
      }
    }
  }

  private Wait begin(Source source) {
    BaseDelivery delivery = start.base();
    if (delivery == null) {
      return beginStream(source, "the AOF holds the replica's offset");
    }
    BaseTransfer sending =
        new BaseTransfer(environment, delivery, socket, source.encoder, target, counters);
    enter(new Base(source, delivery, sending), "the replica needs a full sync");
    return Wait.NONE;
  }

  private Wait endBase(Base base) throws IOException {
    base.sending.close();
    base.delivery.file().close();
    enter(new AfterBase(base.source, base.sending.marksEnd()), "the base is sent");
    target.baseEnded(true);
    return base.delivery.next() == BaseDelivery.Next.STREAM ? Wait.NONE : Wait.ENDED;
  }

  private Wait awaitStream(AfterBase after) {
    // After an EOF marker, send nothing until the replica's first ACK. The replica expects the
    // marker at the very end of a read, and would miss it if more data followed.
    if (after.hasEndMarker && !target.hasAcknowledged()) {
      return FOR_ACK;
    }
    if (after.source.encoder != null) {
      socket.queue(Envelope.STREAM.bytes());
    }
    return beginStream(after.source, "the replica can tell where the base ends");
  }

  private Wait beginStream(Source source, String reason) {
    StreamTransfer sending =
        new StreamTransfer(source.segments, socket, source.encoder, target, counters);
    enter(new Stream(source, sending), reason);
    return Wait.NONE;
  }

  private Wait sendStream(Stream stream) throws IOException {
    if (handOver(stream, backlog.blockBytes(), "the replica is near the end of the stream")) {
      return Wait.ENDED;
    }
    if (!stream.sending.isAllowedMore()) {
      return StreamTransfer.FOR_JOURNAL;
    }
    if (stream.sending.step()) {
      return Wait.NONE;
    }
    if (handOver(stream, Long.MAX_VALUE, "the AOF has nothing more to send")) {
      return Wait.ENDED;
    }
    if (!target.isCurrentLog(log)) {
      // The replica reconnects, and is then served from the new AOF.
      throw new IOException(
          "the replication stream continues in a new AOF at offset " + stream.sending.offset());
    }
    return StreamTransfer.FOR_JOURNAL;
  }

  /** Goes over to the backlog, if that holds the next byte and the lag is within the given size. */
  private boolean handOver(Stream stream, long nearBytes, String reason) {
    BacklogReader successor = stream.sending.handOver(backlog, nearBytes);
    if (successor != null) {
      enter(new CaughtUp(stream.source, successor), reason);
    }
    return successor != null;
  }

  private void end(String reason) {
    Stage last = stage;
    enter(new Ended(), reason);
    Source source = last instanceof Reading reading ? reading.source() : null;
    try (socket;
        Pin _ = start.pin();
        SegmentSource _ = source == null ? null : source.segments;
        TransferEncoder _ = source == null ? null : source.encoder;
        BaseTransfer _ = last instanceof Base base ? base.sending : null) {
      BaseDelivery delivery = start.base();
      if (delivery != null && (last instanceof Pinned || last instanceof Base)) {
        delivery.file().close();
        target.baseEnded(false);
      }
    } catch (IOException | RuntimeException | AssertionError e) {
      target.fail("the transfer from disk ended: " + FileErrors.of(e));
    }
    counters.transferred(environment.nanoTime() - startedNanos);
    if (last instanceof CaughtUp caughtUp) {
      target.caughtUp(caughtUp.successor);
    }
  }
}

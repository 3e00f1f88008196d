package dev.millrace.aof.transfer;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.fetch.SegmentExport;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.read.SegmentPiece;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends one older segment with its write times, by the {@link SegmentProtocol}. It takes turns
 * among the replicas that catch up, and never has priority.
 *
 * <p>Owned by: the thread that has its turn.
 */
public final class SegmentTransfer implements TurnTaker {
  private static final long KEEPALIVE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final int MARKS_PER_TURN = 2048;

  /** The server that has asked for the segment. */
  public interface Receiver extends TransferPeer {
    /** Reads up to so many marks of the AOF's write times, from an offset on. */
    List<TimeMark> times(long fromOffset, int marksMax) throws IOException;

    /** Called once the socket and the segment are released; with null if all was sent. */
    void ended(@Nullable String failure);
  }

  private enum Stage {
    VERIFYING,
    TIMES,
    BYTES,
    /** The receiver is storing the segment, so the next one is verified meanwhile. */
    PREPARING,
    SENT
  }

  private final Receiver receiver;
  private final SegmentedLog log;
  private final SegmentExport export;
  private final @Nullable LinkCompression compression;
  private final TransferThreads threads;
  private final ReplicationCounters counters;

  private @Nullable TransferSocket socket;
  private @Nullable TransferEncoder encoder;
  private Stage stage = Stage.VERIFYING;
  private long keepaliveNanos;
  private final long timesUpTo;
  private long timesFrom;
  private long sentBytes;

  /**
   * Takes ownership of {@code export}.
   *
   * @param timesUpTo the last offset whose times are sent
   * @param compression null unless the link is compressed
   */
  public SegmentTransfer(
      Receiver receiver,
      SegmentedLog log,
      SegmentExport export,
      long timesUpTo,
      @Nullable LinkCompression compression,
      TransferThreads threads,
      ReplicationCounters counters) {
    // A compressed file leaves as it is stored.
    this.compression = export.offer().isCompressed() ? null : compression;
    this.receiver = receiver;
    this.log = log;
    this.export = export;
    this.threads = threads;
    this.counters = counters;
    this.keepaliveNanos = log.environment().nanoTime();
    this.timesFrom = export.offer().start();
    this.timesUpTo = timesUpTo;
  }

  /** Leaves out so many of the stored bytes, which the receiver holds. Call before the start. */
  public SegmentTransfer after(long heldBytes) {
    sentBytes = Math.clamp(heldBytes, 0, export.offer().storedBytes());
    return this;
  }

  /** Queues for the first turn. Null means that the connection has closed. */
  public void start(@Nullable ReplicaSocket taken) {
    if (taken == null) {
      end("the connection is closed");
    } else {
      socket = new TransferSocket(log.environment(), taken, receiver, threads, counters);
      threads.start(this);
    }
  }

  @Override
  public Wait takeTurn() {
    Wait wait;
    try {
      wait = work(Objects.requireNonNull(socket));
    } catch (IOException | RuntimeException | AssertionError | OutOfMemoryError e) {
      cancel(FileErrors.of(e));
      return Wait.ENDED;
    }
    if (wait instanceof Wait.Ended) {
      end(null);
    }
    return wait;
  }

  private Wait work(TransferSocket out) throws IOException {
    export.requireHeld();
    if (receiver.isClosed()) {
      throw new IOException("the connection is closed");
    }
    Wait wait = out.flush();
    if (!wait.equals(Wait.NONE)) {
      return wait;
    }
    switch (stage) {
      case VERIFYING -> stage = verify(out);
      case TIMES -> stage = sendTimes(out);
      case BYTES -> stage = send(out);
      case PREPARING -> stage = verified(out, export.verifyNextStep()) ? Stage.SENT : stage;
      case SENT -> {
        return Wait.ENDED;
      }
    }
    return out.flush();
  }

  private Stage verify(TransferSocket out) throws IOException {
    if (!verified(out, export.verifyStep())) {
      return Stage.VERIFYING;
    }
    out.queue(SegmentProtocol.line(export.offer(), compression != null, sentBytes > 0));
    return Stage.TIMES;
  }

  /** Accounts for one step of a verification, and returns whether that was the last. */
  private boolean verified(TransferSocket out, long read) {
    out.verified(read);
    long nowNanos = log.environment().nanoTime();
    if (nowNanos - keepaliveNanos >= KEEPALIVE_NANOS) {
      keepaliveNanos = nowNanos;
      out.queue("\n");
    }
    return read == 0;
  }

  private Stage send(TransferSocket out) throws IOException {
    SegmentPiece all = export.content();
    if (sentBytes == all.bytes()) {
      return Stage.PREPARING;
    }
    SegmentPiece rest =
        new SegmentPiece(
            all.file(), all.filePosition() + sentBytes, all.bytes() - sentBytes, all.offset());
    if (compression != null && encoder == null) {
      encoder = new TransferEncoder(out, compression);
      encoder.beginChunks();
    }
    long count = encoder == null ? out.sendSome(rest) : encoder.sendChunk(rest);
    sentBytes += count;
    counters.sentFromLog(count);
    return Stage.BYTES;
  }

  private Stage sendTimes(TransferSocket out) throws IOException {
    List<TimeMark> marks =
        log.isInMemory() || timesUpTo < timesFrom
            ? List.of()
            : receiver.times(timesFrom, MARKS_PER_TURN);
    boolean isLast = marks.size() < MARKS_PER_TURN || marks.getLast().offset() > timesUpTo;
    // The last offset of a page may have more marks, so the next page begins with it.
    long upTo = isLast ? timesUpTo : Math.max(timesFrom, marks.getLast().offset() - 1);
    timesFrom = upTo + 1;
    StringBuilder lines = new StringBuilder();
    for (TimeMark mark : marks) {
      if (mark.offset() <= upTo) {
        lines.append(SegmentProtocol.line(mark));
      }
    }
    out.queue(isLast ? lines + SegmentProtocol.checksumLine(export.crc32c()) : lines.toString());
    return isLast ? Stage.BYTES : Stage.TIMES;
  }

  @Override
  public void cancel(String reason) {
    end(reason);
  }

  private void end(@Nullable String failure) {
    String outcome = failure;
    try (TransferEncoder _ = encoder;
        TransferSocket _ = socket) {
      export.close();
    } catch (IOException e) {
      outcome = FileErrors.of(e);
    }
    receiver.ended(outcome);
  }

  @Override
  public boolean hasPriority() {
    return false;
  }
}

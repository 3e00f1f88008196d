package dev.millrace.engine.replication.transfer;

import dev.millrace.aof.SegmentExport;
import dev.millrace.aof.SegmentPiece;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.recovery.WriteTimesFile;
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
public final class SegmentTransfer implements TurnTaker, TransferPeer {
  private static final long KEEPALIVE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final int MARKS_PER_TURN = 2048;

  /** Notified on any thread, once the socket and the segment are released. */
  public interface Listener {
    /** The failure is null if all was sent. */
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

  private final Connection connection;
  private final SegmentedLog log;
  private final SegmentExport export;
  private final TransferThreads threads;
  private final ReplicationCounters counters;
  private final Listener listener;

  private @Nullable TransferSocket socket;
  private Stage stage = Stage.VERIFYING;
  private long keepaliveNanos;
  private final long timesUpTo;
  private long timesFrom;

  /**
   * Takes ownership of {@code export}.
   *
   * @param timesUpTo the last offset whose times are sent
   */
  public SegmentTransfer(
      Connection connection,
      SegmentedLog log,
      SegmentExport export,
      long timesUpTo,
      TransferThreads threads,
      ReplicationCounters counters,
      Listener listener) {
    this.connection = connection;
    this.log = log;
    this.export = export;
    this.threads = threads;
    this.counters = counters;
    this.listener = listener;
    this.keepaliveNanos = log.environment().nanoTime();
    this.timesFrom = export.offer().start();
    this.timesUpTo = timesUpTo;
  }

  /** Takes the connection's socket, and queues for the first turn. */
  public void start() {
    var _ =
        connection
            .takeSocket()
            .whenComplete((taken, _) -> {
              if (taken == null) {
                end("the connection is closed");
              } else {
                socket = new TransferSocket(log.environment(), taken, this, threads, counters);
                threads.start(this);
              }
            });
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
    if (isClosed()) {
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
      case PREPARING -> stage = verified(out, export.verifyOlderStep()) ? Stage.SENT : stage;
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
    out.queue(SegmentProtocol.line(export.offer()));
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
    SegmentPiece rest = export.rest();
    if (rest == null) {
      return Stage.PREPARING;
    }
    export.advance(out.sendSome(rest));
    return Stage.BYTES;
  }

  private Stage sendTimes(TransferSocket out) throws IOException {
    List<TimeMark> marks =
        log.isInMemory()
            ? List.of()
            : new WriteTimesFile(log.directory()).read(timesFrom, MARKS_PER_TURN);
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
    try (TransferSocket _ = socket) {
      export.close();
    } catch (IOException e) {
      outcome = FileErrors.of(e);
    }
    listener.ended(outcome);
  }

  @Override
  public boolean isInSync() {
    return false;
  }

  @Override
  public long bytesReceived() {
    return connection.bytesRead();
  }

  @Override
  public boolean isClosed() {
    return !connection.isOpen() || connection.isClosing();
  }
}

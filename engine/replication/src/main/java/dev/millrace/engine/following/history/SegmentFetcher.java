package dev.millrace.engine.following.history;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.fetch.SegmentImport;
import dev.millrace.aof.fetch.SegmentOffer;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.aof.transfer.SegmentProtocol;
import dev.millrace.aof.transfer.ThreadPriority;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.admin.FileJobs;
import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.following.connection.MasterLinkSettings;
import dev.millrace.engine.persistence.stream.WriteTimes;
import dev.millrace.engine.recovery.WriteTimesFile;
import dev.millrace.engine.replication.absent.Coverage.FetchState;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the segments before the AOF's first one, newest first, on a connection of its own.
 * Another thread verifies, fsyncs and adds each segment while the next one arrives. A segment
 * resumes after a broken connection, or a slow link might never carry one.
 *
 * <p>Owned by: its own thread, {@code history-fetch}. Any thread may call the methods that are not
 * private.
 */
final class SegmentFetcher {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentFetcher.class);

  private static final int NICE = 10;
  private static final long RESUME_MILLIS_MAX = 30_000;
  private static final long RESUME_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /**
   * Why a fetcher has ended.
   *
   * @param cause includes the remedy, if there is one
   */
  record Outcome(FetchState state, String cause, @Nullable RetentionLimit limit) {
    Outcome(FetchState state, String cause) {
      this(state, cause, null);
    }

    /** It has reached its offset, or was cancelled. */
    static final Outcome STOPPED = new Outcome(FetchState.WAITING, "");

    static final Outcome NOT_HELD =
        new Outcome(
            FetchState.LIMITED,
            "the master's AOF does not hold the segments; keep the master until the replicas that"
                + " need them have returned");

    /** The refusal of a segment, where the AOF would have to hold {@code neededBytes} of stream. */
    static Outcome of(RetentionLimit limit, long neededBytes) {
      String needed = InfoWriter.human(neededBytes);
      String cause =
          switch (limit) {
            case VOLUME ->
                "the volume has too little free space; make room for twice the %s that replicas need, and for a base"
                    .formatted(needed);
            case BAD_SEGMENT ->
                "a later segment here is missing or corrupt; run BGREWRITEAOF, so that it is"
                    + " fetched again";
            case SIZE, MEMORY ->
                "this server would not keep the %s that replicas need; raise %s"
                    .formatted(needed, limit.setting());
            case TIME ->
                "this server would not keep segments as old as replicas need; raise "
                    + limit.setting();
          };
      return new Outcome(FetchState.LIMITED, cause, limit);
    }
  }

  private enum Progress {
    ASKING,
    RECEIVING,
    HAS_ADDED
  }

  private final ReplicaOf master;
  private final MasterLinkSettings settings;
  private final ReplicationCounters counters;
  private final ReplicationId id;
  private final SegmentedLog log;
  private final SegmentImport target;
  private final WriteTimes times;
  private final FetchPace pace;

  private volatile long fromOffset;
  private volatile long receivedFrom = Long.MAX_VALUE;
  private volatile boolean isCancelled;
  private volatile @Nullable MasterConnection connection;
  private final AtomicReference<Progress> progress = new AtomicReference<>(Progress.ASKING);
  private volatile @Nullable Outcome outcome;

  /** The work on the last segment that has arrived; null once that is done. */
  private @Nullable FutureTask<Boolean> adding;

  /** Creates a fetcher for the history that the AOF has now, whose replication ID is {@code id}. */
  SegmentFetcher(
      ReplicaOf master,
      MasterLinkSettings settings,
      ReplicationCounters counters,
      ReplicationId id,
      SegmentedLog log,
      WriteTimes times,
      FetchPace pace) {
    this.pace = pace;
    this.master = master;
    this.settings = settings;
    this.counters = counters;
    this.id = id;
    this.log = log;
    this.target = log.newImport(this::requireNotCancelled);
    this.times = times;
  }

  void start(FileJobs jobs) {
    ThreadPriority.newLowPriorityThread(
            log.environment(), "history-fetch", NICE, jobs.counted(this::run))
        .start();
  }

  /** Makes the fetcher end once the AOF holds this offset. */
  void fetchFrom(long offset) {
    fromOffset = offset;
  }

  /** Whether the master has begun to send a segment. */
  boolean hasBegun() {
    return progress.get() != Progress.ASKING;
  }

  /** About the offset from which the stream has arrived, if segments came from their end. */
  long receivedFrom() {
    return receivedFrom;
  }

  FetchPace pace() {
    return pace;
  }

  boolean hasAdded() {
    return progress.get() == Progress.HAS_ADDED;
  }

  /** Null until the fetcher has ended, and has deleted its temporary files. */
  @Nullable Outcome outcome() {
    return outcome;
  }

  private void run() {
    Outcome result = new Outcome(FetchState.FAILING, "an internal error");
    try (target;
        Closeable _ = this::disconnect) {
      connect();
      result = fetchAll();
    } catch (IOException | RuntimeException e) {
      result = isCancelled ? Outcome.STOPPED : new Outcome(FetchState.FAILING, FileErrors.of(e));
    } finally {
      outcome = result;
    }
  }

  private void connect() throws IOException {
    disconnect();
    connection = MasterConnection.forFetching(master, settings, counters);
    requireNotCancelled();
    connection().authenticate(settings.user(), settings.password());
  }

  private MasterConnection connection() {
    return Objects.requireNonNull(connection);
  }

  private Outcome fetchAll() throws IOException {
    try {
      return receiveAll();
    } finally {
      awaitAdded();
    }
  }

  private Outcome receiveAll() throws IOException {
    long end = target.end();
    long timesUpTo = firstTimesUpTo(end);
    for (long from = fromOffset; end > from; from = fromOffset, timesUpTo = end) {
      long gapStart = target.gapStart();
      String described =
          connection().request("REPLCONF", SegmentProtocol.DESCRIBE, Long.toString(end));
      SegmentOffer expected = SegmentProtocol.parseOffer(described, end);
      if (expected == null) {
        return Outcome.NOT_HELD;
      }
      RetentionLimit limit = target.refusal(expected.from(gapStart));
      if (limit != null) {
        return Outcome.of(limit, log.writtenOffset() - from);
      }
      // The master may have compressed or deleted the segment since.
      String header = request(Math.max(0, gapStart), end, timesUpTo, 0);
      SegmentOffer offer = SegmentProtocol.parseOffer(header, end);
      if (offer == null) {
        return Outcome.NOT_HELD;
      }
      if (offer.start() < gapStart) {
        throw new IOException("the master is of release 0.10.0, and sends only whole segments");
      }
      progress.compareAndSet(Progress.ASKING, Progress.RECEIVING);
      try (Body body = new Body(offer, header)) {
        receive(offer, gapStart, body);
        body.input.finish();
      }
      end = offer.start();
      if (end == gapStart) {
        // The segments before the gap come with this one.
        awaitAdded();
        end = target.end();
      }
    }
    return Outcome.STOPPED;
  }

  private String request(long from, long end, long timesUpTo, long heldBytes) throws IOException {
    Stream<Object> words =
        Stream.of("PSYNC", id.hex(), end + 1, SegmentProtocol.SEND, timesUpTo, from, heldBytes);
    return connection()
        .request(
            Stream.concat(
                    words, settings.compresses() ? Stream.of(SegmentProtocol.ZSTD) : Stream.empty())
                .map(String::valueOf)
                .toArray(String[]::new));
  }

  /**
   * The master's times also replace the first times of receipt. Those are of the catch-up after the
   * base, and next to exact ones they would show a pause in the writes that never was.
   */
  private long firstTimesUpTo(long end) throws IOException {
    return Math.min(new WriteTimesFile(log.directory()).receivedUpTo(end), log.writtenOffset());
  }

  private void receive(SegmentOffer offer, long gapStart, Body body) throws IOException {
    MasterConnection conn = connection();
    WriteTimesFile own = new WriteTimesFile(log.directory());
    try (Arrival arrival = new Arrival(own.older(gapStart))) {
      boolean isOwnBetter = false;
      String line = conn.line();
      for (; !SegmentProtocol.isChecksum(line); line = conn.line()) {
        TimeMark mark = SegmentProtocol.parseMark(line);
        isOwnBetter = isOwnBetter || (mark.offset() > offer.end() && isLateReceipt(mark, own));
        if (!isOwnBetter) {
          arrival.marks.add(mark);
        }
      }
      String checksum = line;
      arrival.segment =
          target.receive(
              offer,
              SegmentProtocol.parseChecksum(checksum),
              leftBytes -> body.next(leftBytes, checksum));
      awaitAdded();
      arrival.handOver();
    }
  }

  /** The stored bytes of a segment, from as many connections as they take. */
  private final class Body implements AutoCloseable {
    private final SegmentOffer offer;
    SegmentInput input;

    Body(SegmentOffer offer, String header) throws IOException {
      this.offer = offer;
      this.input = new SegmentInput(connection(), pace, SegmentProtocol.isInChunks(header));
    }

    ByteBuffer next(long leftBytes, String checksum) throws IOException {
      double streamBytesPerByte = (double) (offer.end() - offer.start()) / offer.storedBytes();
      receivedFrom = offer.start() + (long) (leftBytes * streamBytesPerByte);
      try {
        return input.next(leftBytes);
      } catch (IOException e) {
        long heldBytes = offer.storedBytes() - leftBytes;
        long deadline = log.environment().monotonicMillis() + RESUME_MILLIS_MAX;
        while (heldBytes > 0 && !isCancelled && log.environment().monotonicMillis() < deadline) {
          try {
            if (!resume(heldBytes, checksum)) {
              break;
            }
            return input.next(leftBytes);
          } catch (IOException again) {
            LOG.debug("Resuming a segment: {}", again.toString());
            log.environment().parkNanos(RESUME_PAUSE_NANOS);
          }
        }
        throw e;
      }
    }

    /** Returns false if the master cannot send the rest of the same file. */
    private boolean resume(long heldBytes, String checksum) throws IOException {
      connect();
      String header = request(offer.start(), offer.end(), -1, heldBytes);
      SegmentOffer again = SegmentProtocol.parseOffer(header, offer.end());
      if (again == null
          || again.start() != offer.start()
          || again.storedBytes() != offer.storedBytes()
          || !SegmentProtocol.isRest(header)
          || !connection().line().equals(checksum)) {
        return false;
      }
      SegmentInput broken = input;
      input = new SegmentInput(connection(), pace, SegmentProtocol.isInChunks(header));
      broken.close();
      return true;
    }

    @Override
    public void close() {
      input.close();
    }
  }

  /** A segment and its times, which are closed here unless another thread has taken them over. */
  private final class Arrival implements AutoCloseable {
    final WriteTimesFile.Older marks;
    SegmentImport.@Nullable Received segment;
    private boolean isHandedOver;

    Arrival(WriteTimesFile.Older marks) {
      this.marks = marks;
    }

    void handOver() {
      FutureTask<Boolean> task = new FutureTask<>(this::add);
      ThreadPriority.newLowPriorityThread(log.environment(), "history-store", NICE, task).start();
      adding = task;
      isHandedOver = true;
    }

    private boolean add() throws IOException {
      try (marks;
          SegmentImport.Received received = Objects.requireNonNull(segment)) {
        received.store();
        times.prepend(marks, log, target, received::add);
      }
      progress.set(Progress.HAS_ADDED);
      return true;
    }

    @Override
    public void close() throws IOException {
      if (!isHandedOver) {
        try (SegmentImport.Received _ = segment) {
          marks.close();
        }
      }
    }
  }

  private void awaitAdded() throws IOException {
    FutureTask<Boolean> task = adding;
    adding = null;
    try {
      if (task != null) {
        task.get();
      }
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the fetch was interrupted");
    }
  }

  /** Whether the master was a replica then, and received those writes after this node did. */
  private static boolean isLateReceipt(TimeMark mark, WriteTimesFile own) throws IOException {
    TimeMark here = mark.origin() != TimeMark.Origin.MASTER ? own.firstFrom(mark.offset()) : null;
    return here != null && here.millis() < mark.millis();
  }

  private void requireNotCancelled() throws IOException {
    if (isCancelled) {
      throw new IOException("the fetch was cancelled");
    }
  }

  /** Makes the fetcher end soon, without the segment that it is receiving. */
  void cancel() {
    isCancelled = true;
    disconnect();
  }

  /** Closes the connection. Unless the fetcher is cancelled, it resumes its segment on another. */
  void disconnect() {
    MasterConnection conn = connection;
    if (conn != null) {
      try {
        conn.close();
      } catch (IOException e) {
        LOG.debug("Closing the connection that fetches segments: {}", e.toString());
      }
    }
  }
}

package dev.millrace.engine.following.history;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.fetch.SegmentImport;
import dev.millrace.aof.fetch.SegmentOffer;
import dev.millrace.aof.files.DiskStep;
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
import dev.millrace.engine.following.link.MasterConnection;
import dev.millrace.engine.following.link.MasterLinkSettings;
import dev.millrace.engine.persistence.WriteTimes;
import dev.millrace.engine.recovery.WriteTimesFile;
import dev.millrace.engine.replication.Coverage.FetchState;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the segments before the AOF's first one, newest first, on a connection of its own.
 *
 * <p>Owned by: its own thread, {@code history-fetch}. Any thread may call the methods that are not
 * private.
 */
final class SegmentFetcher {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentFetcher.class);

  private static final int NICE = 10;
  private static final int BUFFER_BYTES = 256 << 10;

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

  private volatile long fromOffset;
  private volatile boolean isCancelled;
  private volatile @Nullable MasterConnection connection;
  private volatile Progress progress = Progress.ASKING;
  private volatile @Nullable Outcome outcome;

  /** Creates a fetcher for the history that the AOF has now, whose replication ID is {@code id}. */
  SegmentFetcher(
      ReplicaOf master,
      MasterLinkSettings settings,
      ReplicationCounters counters,
      ReplicationId id,
      SegmentedLog log,
      WriteTimes times) {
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
    return progress != Progress.ASKING;
  }

  boolean hasAdded() {
    return progress == Progress.HAS_ADDED;
  }

  /** Null until the fetcher has ended, and has deleted its temporary files. */
  @Nullable Outcome outcome() {
    return outcome;
  }

  private void run() {
    Outcome result = new Outcome(FetchState.FAILING, "an internal error");
    try (target;
        MasterConnection conn = MasterConnection.forFetching(master, settings, counters)) {
      connection = conn;
      requireNotCancelled();
      conn.authenticate(settings.user(), settings.password());
      result = fetchAll(conn);
    } catch (IOException | RuntimeException e) {
      result = isCancelled ? Outcome.STOPPED : new Outcome(FetchState.FAILING, FileErrors.of(e));
    } finally {
      outcome = result;
    }
  }

  private Outcome fetchAll(MasterConnection conn) throws IOException {
    byte[] buffer = new byte[BUFFER_BYTES];
    for (long end = target.end(), from = fromOffset;
        end > from;
        end = target.end(), from = fromOffset) {
      String described = conn.request("REPLCONF", SegmentProtocol.DESCRIBE, Long.toString(end));
      SegmentOffer expected = SegmentProtocol.parseOffer(described, end);
      if (expected == null) {
        return Outcome.NOT_HELD;
      }
      RetentionLimit limit = target.refusal(expected);
      if (limit != null) {
        return Outcome.of(limit, log.writtenOffset() - from);
      }
      // The master may have compressed or deleted the segment since.
      String header =
          conn.request(
              "PSYNC",
              id.hex(),
              Long.toString(end + 1),
              SegmentProtocol.SEND,
              Long.toString(timesUpTo(end)));
      SegmentOffer offer = SegmentProtocol.parseOffer(header, end);
      if (offer == null) {
        return Outcome.NOT_HELD;
      }
      progress = hasAdded() ? progress : Progress.RECEIVING;
      receive(conn, offer, buffer);
      progress = Progress.HAS_ADDED;
    }
    return Outcome.STOPPED;
  }

  /**
   * The master's times also replace the first times of receipt. Those are of the catch-up after the
   * full sync, and next to exact ones they would show a pause in the writes that never was.
   */
  private long timesUpTo(long end) throws IOException {
    return hasAdded()
        ? end
        : Math.min(new WriteTimesFile(log.directory()).receivedUpTo(end), log.writtenOffset());
  }

  private static ByteBuffer read(MasterConnection conn, byte[] buffer, long bytesMax)
      throws IOException {
    return ByteBuffer.wrap(
        buffer, 0, conn.read(buffer, 0, (int) Math.min(buffer.length, bytesMax)));
  }

  private void receive(MasterConnection conn, SegmentOffer offer, byte[] buffer)
      throws IOException {
    WriteTimesFile own = new WriteTimesFile(log.directory());
    try (WriteTimesFile.Older older = own.older()) {
      boolean isOwnBetter = false;
      String line = conn.line();
      for (; !SegmentProtocol.isChecksum(line); line = conn.line()) {
        TimeMark mark = SegmentProtocol.parseMark(line);
        isOwnBetter = isOwnBetter || (mark.offset() > offer.end() && isLateReceipt(mark, own));
        if (!isOwnBetter) {
          older.add(mark);
        }
      }
      int crc32c = SegmentProtocol.parseChecksum(line);
      DiskStep addSegment = target.receive(offer, crc32c, bytes -> read(conn, buffer, bytes));
      times.prepend(older, log, target, addSegment);
    }
    SegmentProtocol.requireEnd(conn.line());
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

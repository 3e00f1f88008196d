package dev.millrace.tools.backup;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.format.TimeSpan;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.tools.backup.source.ClusterNode;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.ErrorReply;
import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.RespConnection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects timestamps that say when the master reached each replication offset. It uses a separate
 * connection, and has two sources:
 *
 * <ul>
 *   <li>MILLRACE TIMES returns the timestamps that a Millrace master has recorded. Stock Redis
 *       lacks this command.
 *   <li>TIME and INFO return any master's current time and offset. Such a pair is a "sample". Two
 *       samples with the same offset prove that nothing was written between them.
 * </ul>
 *
 * <p>Owned by: one thread.
 */
final class MasterClock implements AutoCloseable {
  private static final int REPLY_SECONDS_MAX = 5;
  private static final int PAGE_MARKS = 1000;
  private static final int WAITING_MAX = 100_000;

  private final Login login;
  private final Address address;
  private final ReplicationId id;
  private final SourceAge sourceAge;
  private final ArrayDeque<TimeMark> waiting = new ArrayDeque<>();
  private @Nullable RespConnection connection;
  private TimeMark last;
  private @Nullable TimeMark skipped;
  private long fetchFrom;

  /** The recorded timestamps at {@link #fetchFrom} that were seen. Each reply repeats them. */
  private final Set<TimeMark> fetched = new HashSet<>();

  private long firstSampledOffset = -1;

  // A refused command is not sent again, because operators alert on error replies.
  private boolean refusesRecorded;
  private boolean refusesTime;

  /**
   * Creates a collector of timestamps for one replication ID.
   *
   * @param known the last timestamp that the backup already has. Only later ones are collected
   */
  MasterClock(
      Login login,
      Address address,
      ReplicationId id,
      TimeMark known,
      SourceAge sourceAge,
      boolean isStock) {
    this.refusesRecorded = isStock;
    this.sourceAge = sourceAge;
    this.login = login;
    this.address = address;
    this.id = id;
    this.last = known;
    this.fetchFrom = known.offset();
  }

  /**
   * Returns the replication offset that the server had when it was first polled successfully, or -1
   * if that has not happened yet.
   */
  long firstSampledOffset() {
    return firstSampledOffset;
  }

  /** Makes the next poll count as the first. */
  void sampleAgain() {
    firstSampledOffset = -1;
  }

  /** Fetches new timestamps from the server. After a failure, the next call reconnects. */
  void poll() throws IOException {
    try {
      if (connection == null) {
        connection = login.connect(address, REPLY_SECONDS_MAX);
      }
      TimeMark sample = sample(connection);
      if (sample != null && readRecorded(connection, sample)) {
        addSample(sample);
      }
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  /** Asks the server whether a shutdown waits for its replicas. False unless a poll has worked. */
  boolean isShuttingDown() throws IOException {
    try {
      return connection != null
          && !connection.info("server").text("shutdown_in_milliseconds").isEmpty();
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  /** Asks the server for its view of the cluster. Empty if it does not tell. */
  List<ClusterNode> clusterNodes() throws IOException {
    try {
      return connection == null
          ? List.of()
          : ClusterNode.parse(connection.call("CLUSTER", "NODES"));
    } catch (IOException _) {
      // The next poll reconnects, or reports the cause.
      close();
      return List.of();
    }
  }

  private @Nullable TimeMark sample(RespConnection server) throws IOException {
    // Send TIME and INFO in one packet, so that the server runs both at the same moment.
    if (!refusesTime) {
      server.requests().command(StandardCharsets.UTF_8, List.of("TIME"));
    }
    server.send("INFO", "replication");
    long millis;
    try {
      millis =
          !refusesTime && server.value() instanceof List<?> time && time.size() == 2
              ? Long.parseLong(time.getFirst().toString()) * 1000
                  + Long.parseLong(time.getLast().toString()) / 1000
              : System.currentTimeMillis();
    } catch (ErrorReply e) {
      refusesTime = Refusals.isLasting(e.text());
      millis = System.currentTimeMillis();
    }
    InfoText info = new InfoText(server.reply());
    sourceAge.update(info);
    String current = info.text("master_replid");
    if (info.text("master_link_status").equals("down")
        || !(current.isEmpty() || current.equals(id.hex()))) {
      return null;
    }
    return new TimeMark(
        info.number("master_repl_offset"),
        millis,
        info.text("role").equals("slave") ? TimeMark.Origin.RECEIPT : TimeMark.Origin.MASTER);
  }

  /**
   * Fetches the server's recorded timestamps with MILLRACE TIMES, and queues them.
   *
   * @param sample the offset and time at which to stop
   * @return false if the queue filled up before that point
   */
  private boolean readRecorded(RespConnection server, TimeMark sample) throws IOException {
    while (waiting.size() < WAITING_MAX) {
      if (refusesRecorded) {
        return true;
      }
      List<?> page;
      try {
        page = server.list("MILLRACE", "TIMES", Long.toString(fetchFrom));
      } catch (ErrorReply e) {
        refusesRecorded = Refusals.isLasting(e.text());
        return true;
      }
      for (Object item : page) {
        if (item instanceof List<?> mark
            && mark.get(0) instanceof Long offset
            && mark.get(1) instanceof Long millis) {
          boolean isOwn = mark.get(2).equals("written");
          TimeMark recorded =
              new TimeMark(
                  offset, millis, isOwn ? TimeMark.Origin.MASTER : TimeMark.Origin.RECEIPT);
          if (follows(recorded, sample)
              && (offset > sample.offset() || !TimeSpan.isStepBack(recorded, sample))) {
            return true;
          }
          addRecorded(recorded);
        }
      }
      if (page.size() < PAGE_MARKS) {
        return true;
      }
    }
    return false;
  }

  /**
   * Queues a timestamp from MILLRACE TIMES, unless it may be inaccurate.
   *
   * <p>A master's timestamps are always accepted. A replica's timestamps are needed too, to date
   * the last writes before a failover. But a replica records when a write arrives, which can be
   * much later if the replica was disconnected. So a replica's timestamp is accepted only if it
   * closely follows the previous timestamp.
   */
  void addRecorded(TimeMark mark) {
    if (mark.offset() != fetchFrom) {
      fetchFrom = mark.offset();
      fetched.clear();
    }
    boolean continuesLast = fetched.contains(last);
    if (!fetched.add(mark)) {
      return;
    }
    long pauseMillis = mark.millis() - last.millis();
    if (mark.origin() == TimeMark.Origin.MASTER
        || (pauseMillis >= 0 && pauseMillis <= TimeSpan.GAP_MILLIS_MAX)) {
      keepSkipped();
      add(mark, continuesLast);
    }
  }

  /**
   * Queues a sample of the server's time and offset. To thin out the samples, this keeps only the
   * first of each second. While the offset is advancing, it also keeps the last of each second.
   */
  private void addSample(TimeMark sample) {
    if (firstSampledOffset < 0) {
      firstSampledOffset = sample.offset();
    } else if (sample.millis() / 1000 == last.millis() / 1000) {
      skipped = sample;
      return;
    }
    if (sample.offset() != last.offset()) {
      keepSkipped();
    }
    skipped = null;
    add(sample, true);
  }

  /** Queues the last sample that {@link #addSample} skipped, if there is one. */
  void keepSkipped() {
    if (skipped != null) {
      add(skipped, false);
      skipped = null;
    }
  }

  private static boolean follows(TimeMark mark, TimeMark other) {
    return mark.offset() > other.offset()
        || (mark.offset() == other.offset() && mark.millis() > other.millis());
  }

  /**
   * Queues a timestamp unless it is older than the last one.
   *
   * @param isNewer whether it is known to be newer, so that a lower time shows a step of the clock
   */
  private void add(TimeMark mark, boolean isNewer) {
    if (follows(mark, last)
        || (isNewer && mark.offset() == last.offset() && TimeSpan.isStepBack(last, mark))) {
      waiting.add(mark);
      last = mark;
    }
  }

  /** Removes and returns the queued timestamps up to an offset. */
  List<TimeMark> takeUpTo(long offset) {
    List<TimeMark> due = new ArrayList<>();
    while (!waiting.isEmpty() && waiting.getFirst().offset() <= offset) {
      due.add(waiting.removeFirst());
    }
    return due;
  }

  @Override
  public void close() throws IOException {
    RespConnection open = connection;
    connection = null;
    if (open != null) {
      open.close();
    }
  }
}

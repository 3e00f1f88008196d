package dev.millrace.tools.backup;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.format.TimeSpan;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.ErrorReply;
import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.RespConnection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds out when the master wrote each replication offset, using a separate connection.
 *
 * <p>There are two sources. A Millrace master records timestamps itself, and reports them through
 * MILLRACE TIMES. This class also takes samples: it reads the server's current offset together with
 * its clock. For a stock Redis, samples are the only source. For any master, two samples with the
 * same offset prove that nothing was written between them.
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
  private long firstSampledOffset = -1;

  /**
   * Creates a collector of timestamps for one replication ID.
   *
   * @param known the last timestamp that the backup already has. Only later ones are collected
   */
  MasterClock(Login login, Address address, ReplicationId id, TimeMark known, SourceAge sourceAge) {
    this.sourceAge = sourceAge;
    this.login = login;
    this.address = address;
    this.id = id;
    this.last = known;
    this.fetchFrom = known.offset();
  }

  /** The server's offset at the first sample; -1 before that. */
  long firstSampledOffset() {
    return firstSampledOffset;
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

  private @Nullable TimeMark sample(RespConnection server) throws IOException {
    // Send TIME and INFO in one packet, so that the server runs both at the same moment.
    server.requests().command(StandardCharsets.UTF_8, List.of("TIME"));
    server.send("INFO", "replication");
    long millis;
    try {
      millis =
          server.value() instanceof List<?> time && time.size() == 2
              ? Long.parseLong(time.getFirst().toString()) * 1000
                  + Long.parseLong(time.getLast().toString()) / 1000
              : System.currentTimeMillis();
    } catch (ErrorReply e) {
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
   * Fetches timestamps with MILLRACE TIMES and queues them, up to the offset and time of the given
   * sample. Returns false if the queue fills up first.
   */
  private boolean readRecorded(RespConnection server, TimeMark sample) throws IOException {
    while (waiting.size() < WAITING_MAX) {
      List<?> page;
      try {
        page = server.list("MILLRACE", "TIMES", Long.toString(fetchFrom));
      } catch (ErrorReply e) {
        return true;
      }
      for (Object item : page) {
        if (item instanceof List<?> mark
            && mark.get(0) instanceof Long offset
            && mark.get(1) instanceof Long millis) {
          if (offset > sample.offset() || (offset == sample.offset() && millis > sample.millis())) {
            return true;
          }
          fetchFrom = offset;
          boolean isOwn = mark.get(2).equals("written");
          addRecorded(
              new TimeMark(
                  offset, millis, isOwn ? TimeMark.Origin.MASTER : TimeMark.Origin.RECEIPT));
        }
      }
      if (page.size() < PAGE_MARKS) {
        return true;
      }
    }
    return false;
  }

  /**
   * Adds a timestamp that the server recorded.
   *
   * <p>If the server was still a replica then, the timestamp says when it received the write. We
   * need such timestamps to date the last writes before a failover. But we use one only if it
   * closely follows the previous timestamp. A longer gap may mean that the replica was disconnected
   * and received the write late.
   */
  void addRecorded(TimeMark mark) {
    long pauseMillis = mark.millis() - last.millis();
    if (mark.origin() == TimeMark.Origin.MASTER
        || (pauseMillis >= 0 && pauseMillis <= TimeSpan.GAP_MILLIS_MAX)) {
      keepSkipped();
      add(mark);
    }
  }

  /**
   * Queues a sample if it is the first one in its second, and skips it otherwise. If the offset has
   * changed since the last queued timestamp, also queues the last sample of the previous second.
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
    add(sample);
  }

  /** Queues the last sample that {@link #addSample} skipped, if there is one. */
  void keepSkipped() {
    if (skipped != null) {
      add(skipped);
      skipped = null;
    }
  }

  private void add(TimeMark mark) {
    if (mark.offset() > last.offset()
        || (mark.offset() == last.offset() && mark.millis() > last.millis())) {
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

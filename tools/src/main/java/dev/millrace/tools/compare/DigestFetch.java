package dev.millrace.tools.compare;

import dev.millrace.engine.client.ErrorTexts;
import dev.millrace.tools.resp.ErrorReply;
import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.resp.Session;
import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Gets the digests of two Millrace servers at one replication offset. */
record DigestFetch(Session one, Session other, int timeoutSeconds) {
  private static final int ATTEMPTS = 20;
  private static final long FIRST_LEAD_BYTES = 4096;
  private static final int LEAD_GROWTH = 4;
  private static final long LEAD_BYTES_MAX = 1L << 30;
  private static final long PAUSE_MILLIS = 500;

  record Pair(DatasetDigest one, DatasetDigest other) {}

  /**
   * Under write load, the offset must be slightly ahead of both servers. If a server has already
   * passed it, the next attempt aims further ahead.
   */
  Pair fetch(String... detail) throws IOException, InterruptedException {
    try (Work _ = Work.begin("waiting for the servers' digests", 0)) {
      return fetchAtOneOffset(detail);
    }
  }

  private Pair fetchAtOneOffset(String... detail) throws IOException, InterruptedException {
    long lead = 0;
    IOException last =
        new IOException("could not get a digest from both servers at the same offset");
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      awaitSnapshots();
      long offset = Math.max(offset(one), offset(other)) + lead;
      List<RespConnection> both = List.of(one.connection(), other.connection());
      for (RespConnection server : both) {
        server.send(command(offset, detail));
      }
      List<DatasetDigest> digests = new ArrayList<>();
      boolean wasBusy = false;
      for (RespConnection server : both) {
        try {
          digests.add(DatasetDigest.of(server.value()));
        } catch (SocketTimeoutException e) {
          throw new IOException(
              "timed out: the servers have not reached offset " + offset + ", or are overloaded",
              e);
        } catch (ErrorReply e) {
          if (ErrorTexts.isNoDigest(e.text())) {
            wasBusy = true;
          } else if (!ErrorTexts.isOffsetPassed(e.text())) {
            throw e;
          }
          last = e;
        }
      }
      if (digests.size() == 2 && digests.getFirst().offset() == digests.getLast().offset()) {
        return new Pair(digests.getFirst(), digests.getLast());
      }
      // A busy server may have no writes, and would never reach an offset further ahead.
      if (!wasBusy) {
        lead = Math.clamp(lead * LEAD_GROWTH, FIRST_LEAD_BYTES, LEAD_BYTES_MAX);
      }
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
    throw last;
  }

  /** A digest needs a snapshot, and a server writes only one at a time. */
  private void awaitSnapshots() throws IOException, InterruptedException {
    long start = System.nanoTime();
    while (isWritingSnapshot(one) || isWritingSnapshot(other)) {
      if (System.nanoTime() - start > TimeUnit.SECONDS.toNanos(timeoutSeconds)) {
        throw new IOException(
            "timed out: a server is still rewriting its AOF or saving. Raise --timeout, or add --scan");
      }
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
  }

  private static boolean isWritingSnapshot(Session server) throws IOException {
    InfoText info = server.connection().info("persistence");
    return info.text("aof_rewrite_in_progress").equals("1")
        || info.text("rdb_bgsave_in_progress").equals("1");
  }

  private static long offset(Session server) throws IOException {
    return server.connection().info("replication").number("master_repl_offset");
  }

  private static String[] command(long offset, String... detail) {
    return Stream.concat(
            Stream.of("MILLRACE", "DIGEST", "AT", Long.toString(offset)), Stream.of(detail))
        .toArray(String[]::new);
  }
}

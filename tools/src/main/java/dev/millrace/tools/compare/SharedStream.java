package dev.millrace.tools.compare;

import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.Session;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/** Two servers that apply the same replication stream, such as a master and its replica. */
record SharedStream(Session one, Session other, int timeoutSeconds) {
  private static final long POLL_MILLIS = 2;

  static boolean exists(Session one, Session other) throws IOException {
    String id = one.connection().info("replication").text("master_replid");
    return !id.isEmpty() && id.equals(other.connection().info("replication").text("master_replid"));
  }

  /** Waits until both have reached the offset that the leading one has now. */
  void catchUp() throws IOException, InterruptedException {
    long first = offsetIn(one.connection().info("replication"));
    long second = offsetIn(other.connection().info("replication"));
    if (first != second) {
      awaitOffset(first < second ? one : other, Math.max(first, second));
    }
  }

  private void awaitOffset(Session server, long offset) throws IOException, InterruptedException {
    long start = System.nanoTime();
    InfoText info = server.connection().info("replication");
    // A server without a link to a master will not catch up, and is compared as it is.
    while (offsetIn(info) < offset && info.text("master_link_status").equals("up")) {
      if (System.nanoTime() - start > TimeUnit.SECONDS.toNanos(timeoutSeconds)) {
        throw new IOException("timed out: the replica has not reached offset " + offset);
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      info = server.connection().info("replication");
    }
  }

  private static long offsetIn(InfoText replication) throws IOException {
    return replication.number("master_repl_offset");
  }
}

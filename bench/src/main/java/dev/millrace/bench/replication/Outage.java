package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Figures;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.servers.ProcessFacts;
import dev.millrace.bench.servers.Replica;
import dev.millrace.bench.servers.Time;
import java.io.IOException;

/**
 * One absence of a replica that has caught up, and the figures of its return.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class Outage {
  static final String SECONDS = "caught up after, s";
  static final String RATE = "MB/s";
  static final String MASTER_CPU = "the master's CPU time, s";

  private static final int PATIENCE_SECONDS = 1200;

  /** Resumes the replica, and returns the seconds until it has caught up. */
  interface Return {
    double run(long masterOffset) throws IOException, InterruptedException;
  }

  /** What happens to the link while the replica is stopped. */
  enum Link {
    CLOSED,
    OPEN
  }

  private final RunningServer master;
  private final Replica replica;
  private final ProcessFacts replicaProcess;
  private final long fullSyncsBefore;
  private final long uptime;
  private final long leftAt;

  /** Stops the replica. */
  Outage(RunningServer master, Replica replica, Link link)
      throws IOException, InterruptedException {
    this.master = master;
    this.replica = replica;
    replicaProcess = replica.facts();
    fullSyncsBefore = master.client().info("stats", "sync_full");
    uptime = replica.uptimeSeconds();
    switch (link) {
      case CLOSED -> replica.pauseAndDisconnect(master.client());
      case OPEN -> replica.pause();
    }
    leftAt = Replica.masterOffset(master.client());
  }

  long missedBytes() throws IOException {
    return Replica.masterOffset(master.client()) - leftAt;
  }

  long fullSyncs() throws IOException {
    return master.client().info("stats", "sync_full") - fullSyncsBefore;
  }

  /** Lets the replica return to an idle master. Throws if it needs a full sync. */
  Figures endByPartialResync(int pollMillis) throws IOException, InterruptedException {
    Figures figures =
        end(offset -> {
          String what = "the replica of " + master.title();
          long start = System.nanoTime();
          replica.resume();
          Time.await(what, pollMillis, PATIENCE_SECONDS, () -> replica.offset() >= offset);
          return (System.nanoTime() - start) / 1e9;
        });
    if (fullSyncs() != 0) {
      throw new IOException(master.title() + " needed a full sync");
    }
    return figures;
  }

  Figures end(Return comeback) throws IOException, InterruptedException {
    ProcessFacts masterProcess = master.facts();
    long missedBytes = missedBytes();
    long masterCpu = masterProcess.cpuMicrosWithChildren();
    long replicaCpu = replicaProcess.cpuMicrosWithChildren();
    double seconds = comeback.run(leftAt + missedBytes);
    return new Figures()
        .put(SECONDS, seconds, 2)
        .put(RATE, missedBytes / seconds / (1 << 20), 1)
        .put(MASTER_CPU, (masterProcess.cpuMicrosWithChildren() - masterCpu) / 1e6, 2)
        .put(
            "the replica's CPU time, s",
            (replicaProcess.cpuMicrosWithChildren() - replicaCpu) / 1e6,
            2)
        .put(
            "the replica's peak resident MB",
            replicaProcess.residentPeakBytes() / (double) (1 << 20),
            0)
        .put("the replica's uptime before the outage, s", (double) uptime, 0);
  }
}

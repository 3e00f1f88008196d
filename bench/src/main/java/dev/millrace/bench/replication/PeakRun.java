package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Quartiles;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.load.Load;
import dev.millrace.bench.load.SteadyLoad;
import dev.millrace.bench.servers.MachineTimes;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Replica;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * One run of a {@link SustainedPeak} on one master.
 *
 * @param writes the acknowledged writes of each second
 * @param reads latencies in microseconds
 * @param aofBytesMax the most that a restart would have read
 */
record PeakRun(
    List<Long> writes,
    Histogram reads,
    long rewrites,
    long fullSyncs,
    long catchUpNanos,
    long diskBytesMax,
    long aofBytesMax,
    double stealPercent) {

  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int OVERTIME_SECONDS_MAX = 900;

  /** Writes at full speed until the time is over and the master has made so many rewrites. */
  static PeakRun measure(
      RunningServer master,
      Replica replica,
      Load writer,
      SteadyLoad reader,
      int seconds,
      int rewritesMin)
      throws IOException, InterruptedException {
    PlainClient client = master.client();
    long syncsBefore = client.info("stats", "sync_full");
    long rewritesBefore = client.info("persistence", "aof_rewrites");
    List<Long> writes = new ArrayList<>();
    long rewrites = 0;
    long diskBytes = 0;
    long aofBytes = 0;
    MachineTimes machineBefore = MachineTimes.now();
    long start = System.nanoTime();
    while (writes.size() < seconds || rewrites < rewritesMin) {
      if (writes.size() > seconds + OVERTIME_SECONDS_MAX) {
        throw new IOException(master.title() + " makes too few rewrites; lower --rewrites");
      }
      long left = start + (writes.size() + 1) * SECOND_NANOS - System.nanoTime();
      // A stall may have taken this whole second.
      writes.add(left > 0 ? writer.run(left, Long.MAX_VALUE).requests() : 0);
      Map<String, String> info = client.info("persistence");
      long begun = PlainClient.number(info, "aof_rewrites") - rewritesBefore;
      rewrites = Math.max(0, begun - PlainClient.number(info, "aof_rewrite_in_progress"));
      aofBytes = Math.max(aofBytes, PlainClient.number(info, "aof_current_size"));
      diskBytes = Math.max(diskBytes, master.process().diskBytes());
    }
    Histogram reads = reader.latencies();
    long end = System.nanoTime();
    double steal = MachineTimes.now().stealPercentSince(machineBefore);
    master.awaitCaughtUp(replica);
    long catchUpNanos = System.nanoTime() - end;
    long fullSyncs = client.info("stats", "sync_full") - syncsBefore;
    return new PeakRun(
        writes, reads, rewrites, fullSyncs, catchUpNanos, diskBytes, aofBytes, steal);
  }

  double writesPerSecond() {
    return writes.stream().mapToLong(Long::longValue).average().orElseThrow();
  }

  double worstSecond() {
    return Collections.min(writes).doubleValue();
  }

  double medianSecond() {
    return Quartiles.of(writes.stream().mapToDouble(Long::doubleValue)).median();
  }

  double readMillis(double percentile) {
    return reads.getValueAtPercentile(percentile) / 1e3;
  }
}

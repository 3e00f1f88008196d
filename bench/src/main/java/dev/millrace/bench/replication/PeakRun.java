package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Quartiles;
import dev.millrace.bench.load.Load;
import dev.millrace.bench.load.SteadyLoad;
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
    long aofBytesMax) {

  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int OVERTIME_SECONDS_MAX = 900;

  /** Writes at full speed until the time is over and the master has made so many rewrites. */
  static PeakRun measure(
      Pair pair, Replica replica, Load writer, SteadyLoad reader, int seconds, int rewritesMin)
      throws IOException, InterruptedException {
    PlainClient master = pair.client();
    long syncsBefore = master.info("stats", "sync_full");
    long rewritesBefore = master.info("persistence", "aof_rewrites");
    List<Long> writes = new ArrayList<>();
    long rewrites = 0;
    long diskBytes = 0;
    long aofBytes = 0;
    long start = System.nanoTime();
    while (writes.size() < seconds || rewrites < rewritesMin) {
      if (writes.size() > seconds + OVERTIME_SECONDS_MAX) {
        throw new IOException(pair.master().name() + " makes too few rewrites; lower --rewrites");
      }
      long left = start + (writes.size() + 1) * SECOND_NANOS - System.nanoTime();
      // A stall may have taken this whole second.
      writes.add(left > 0 ? writer.run(left, Long.MAX_VALUE).requests() : 0);
      Map<String, String> info = master.info("persistence");
      long begun = PlainClient.number(info, "aof_rewrites") - rewritesBefore;
      rewrites = Math.max(0, begun - PlainClient.number(info, "aof_rewrite_in_progress"));
      aofBytes = Math.max(aofBytes, PlainClient.number(info, "aof_current_size"));
      diskBytes = Math.max(diskBytes, pair.master().diskBytes());
    }
    Histogram reads = reader.latencies();
    long end = System.nanoTime();
    pair.awaitCaughtUp(replica);
    long catchUpNanos = System.nanoTime() - end;
    long fullSyncs = master.info("stats", "sync_full") - syncsBefore;
    return new PeakRun(writes, reads, rewrites, fullSyncs, catchUpNanos, diskBytes, aofBytes);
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

package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Quartiles;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.load.Load;
import dev.millrace.bench.load.SteadyLoad;
import dev.millrace.bench.servers.MachineTimes;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.ProcessFacts;
import dev.millrace.bench.servers.Replica;
import dev.millrace.bench.servers.ThreadTimes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * Writes to a master at full speed, and takes the figures of one {@link PeakRun}.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class PeakMeter {
  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int OVERTIME_SECONDS_MAX = 900;

  /**
   * The peak lasts until its time is over and the master has made so many rewrites.
   *
   * @param rewriteSecond the second, counted from 1, that begins with a BGREWRITEAOF; 0 for none
   */
  record Schedule(int warmUpSeconds, int seconds, int rewrites, int rewriteSecond) {}

  private final RunningServer master;
  private final Replica replica;
  private final Load writer;
  private final SteadyLoad reader;
  private final Map<PeakFigure, Double> figures = new EnumMap<>(PeakFigure.class);
  private long diskBytesMax;

  PeakMeter(RunningServer master, Replica replica, Load writer, SteadyLoad reader) {
    this.master = master;
    this.replica = replica;
    this.writer = writer;
    this.reader = reader;
  }

  /** Call this once. The peak follows the warm-up without a pause. */
  PeakRun measure(Schedule schedule) throws IOException, InterruptedException {
    PlainClient client = master.client();
    ProcessFacts masterProcess = master.facts();
    ProcessFacts replicaProcess = replica.facts();
    long syncsBefore = client.info("stats", "sync_full");
    List<Long> warmUp = write(schedule.warmUpSeconds(), 0, 0);

    // The replica was started last.
    figures.put(PeakFigure.UPTIME, (double) replica.uptimeSeconds());
    long replicaOffsetBefore = replica.offset();
    long offsetBefore = client.info("replication", "master_repl_offset");
    long replicaCpuBefore = replicaProcess.cpuMicrosWithChildren();
    long masterCpuBefore = masterProcess.cpuMicrosWithChildren();
    MachineTimes machineBefore = MachineTimes.now();
    var _ = reader.latencies();
    List<Long> peak = write(schedule.seconds(), schedule.rewrites(), schedule.rewriteSecond());

    long end = System.nanoTime();
    putReads(reader.latencies());
    figures.put(PeakFigure.STEAL, MachineTimes.now().stealPercentSince(machineBefore));
    long masterCpu = masterProcess.cpuMicrosWithChildren() - masterCpuBefore;
    long offset = client.info("replication", "master_repl_offset");
    master.awaitCaughtUp(replica);
    figures.put(PeakFigure.CATCH_UP, (System.nanoTime() - end) / 1e9);
    long replicaCpu = replicaProcess.cpuMicrosWithChildren() - replicaCpuBefore;

    double operations = peak.stream().mapToDouble(Long::doubleValue).sum();
    // The replica has also applied what it still lacked of the warm-up.
    double applied = operations * (offset - replicaOffsetBefore) / (offset - offsetBefore);
    putRates(peak, operations);
    figures.put(PeakFigure.MASTER_CPU, masterCpu / operations);
    figures.put(PeakFigure.REPLICA_CPU, replicaCpu / applied);
    figures.put(PeakFigure.MASTER_JIT, compilerSeconds(masterProcess));
    figures.put(PeakFigure.REPLICA_JIT, compilerSeconds(replicaProcess));
    figures.put(PeakFigure.FULL_SYNCS, (double) (client.info("stats", "sync_full") - syncsBefore));
    figures.put(PeakFigure.FILES, diskBytesMax / 1e6);
    return new PeakRun(figures, Stream.concat(warmUp.stream(), peak.stream()).toList());
  }

  /** Returns the operations of each second, and puts the figures of the rewrites meanwhile. */
  private List<Long> write(int seconds, int rewritesMin, int rewriteSecond)
      throws IOException, InterruptedException {
    long rewritesBefore = master.client().info("persistence", "aof_rewrites");
    List<Long> operations = new ArrayList<>();
    long rewrites = 0;
    long rewritingSeconds = 0;
    long start = System.nanoTime();
    while (operations.size() < seconds || rewrites < rewritesMin) {
      if (operations.size() > seconds + OVERTIME_SECONDS_MAX) {
        throw new IOException(master.title() + " makes too few rewrites; lower --rewrites");
      }
      if (operations.size() + 1 == rewriteSecond) {
        requestRewrite();
      }
      long left = start + (operations.size() + 1) * SECOND_NANOS - System.nanoTime();
      // A stall may have taken this whole second.
      operations.add(left > 0 ? writer.run(left, Long.MAX_VALUE).requests() : 0);
      Map<String, String> info = master.client().info("persistence");
      long running = PlainClient.number(info, "aof_rewrite_in_progress");
      rewrites = Math.max(0, PlainClient.number(info, "aof_rewrites") - rewritesBefore - running);
      rewritingSeconds += running;
      diskBytesMax = Math.max(diskBytesMax, master.process().diskBytes());
    }
    figures.put(PeakFigure.REWRITES, (double) rewrites);
    figures.put(PeakFigure.REWRITING, (double) rewritingSeconds);
    return operations;
  }

  private void requestRewrite() throws IOException {
    try {
      master.client().call("BGREWRITEAOF");
    } catch (IOException e) {
      // An automatic rewrite that is running serves as well.
      if (!String.valueOf(e.getMessage()).contains("already in progress")) {
        throw e;
      }
    }
  }

  private void putRates(List<Long> peak, double operations) {
    figures.put(PeakFigure.SECONDS, (double) peak.size());
    figures.put(PeakFigure.RATE, operations / peak.size());
    figures.put(PeakFigure.WORST_SECOND, Collections.min(peak).doubleValue());
    figures.put(
        PeakFigure.MEDIAN_SECOND,
        Quartiles.of(peak.stream().mapToDouble(Long::doubleValue)).median());
  }

  private void putReads(Histogram micros) {
    figures.put(PeakFigure.READ_P50, micros.getValueAtPercentile(50) / 1e3);
    figures.put(PeakFigure.READ_P99, micros.getValueAtPercentile(99) / 1e3);
    figures.put(PeakFigure.READ_MAX, micros.getMaxValue() / 1e3);
  }

  /** Not a number for a server without a JIT compiler. */
  private static double compilerSeconds(ProcessFacts process) throws IOException {
    long nanos = new ThreadTimes(process.pid()).nanos(ThreadTimes::isCompiler);
    return nanos == 0 ? Double.NaN : nanos / 1e9;
  }
}

package dev.millrace.bench.latency;

import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.comparison.Sample;
import dev.millrace.bench.load.NativeLoad;
import dev.millrace.bench.load.Run;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.ProcessFacts;
import dev.millrace.bench.servers.Saves;
import java.io.Closeable;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * A server and the clients that generate its load.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class Entrant implements Saver, Closeable {
  private interface LoadRun {
    Run run() throws IOException, InterruptedException;
  }

  private static final long WARMUP_RUN_NANOS = TimeUnit.MILLISECONDS.toNanos(300);
  private static final int WARM_RUNS = 2;
  private static final LoadRun NO_LEAD_IN = () -> new Run(0, 0, 0);

  /**
   * The maximum length of the warm-up before each measurement. The warm-up lets the server adapt to
   * the load. It also keeps the benchmark's own INFO request out of the measurement.
   */
  private static final long LEAD_IN_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * The pause before reading the server's CPU time. It lets the server go idle, because the
   * kernel's figure is exact only for sleeping threads.
   */
  private static final long SETTLE_MILLIS = 2;

  final RunningServer server;
  final ProcessFacts process;
  final PlainClient admin;
  private final NativeLoad load;

  /** Takes ownership of the load generator, but not of the server. */
  Entrant(RunningServer server, NativeLoad load) throws IOException {
    this.server = server;
    this.process = server.facts();
    this.admin = server.client();
    this.load = load;
  }

  @Override
  public String title() {
    return server.title();
  }

  @Override
  public Saves saves() throws IOException {
    try {
      return Saves.of(admin.info("persistence"));
    } catch (IOException e) {
      throw server.explain(e);
    }
  }

  /** Saturates the server until its JIT compiler is idle, for at most {@code nanosMax}. */
  void warmUp(long nanosMax) throws IOException, InterruptedException {
    warmUp(nanosMax, () -> load.run(WARMUP_RUN_NANOS, Long.MAX_VALUE));
  }

  /** Warms up at a fixed rate, which exercises different code paths than saturation. */
  void warmUpAtRate(long nanosMax, double perSecond) throws IOException, InterruptedException {
    warmUp(nanosMax, () -> load.runAtRate(WARMUP_RUN_NANOS, perSecond, 0));
  }

  private void warmUp(long nanosMax, LoadRun loadRun) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + nanosMax;
    for (int warmRuns = 0; warmRuns < WARM_RUNS && System.nanoTime() < deadline; ) {
      Sample sample = measure(NO_LEAD_IN, loadRun);
      if (!sample.hasCompiler()) {
        return;
      }
      warmRuns = sample.isCompiling() ? 0 : warmRuns + 1;
    }
  }

  /** Measures the server at maximum throughput (closed loop). */
  Sample saturate(long nanos) throws IOException, InterruptedException {
    return measure(
        () -> load.run(leadIn(nanos), Long.MAX_VALUE), () -> load.run(nanos, Long.MAX_VALUE));
  }

  /**
   * Measures the server at a fixed request rate (open loop). A rate of 0 measures the idle server.
   */
  Sample atRate(long nanos, double perSecond, int seed) throws IOException, InterruptedException {
    return measure(() -> run(leadIn(nanos), perSecond, ~seed), () -> run(nanos, perSecond, seed));
  }

  /**
   * Like {@link #atRate}, but sends no unmeasured requests first, so that the sample covers every
   * request.
   */
  Sample atRateFromNow(long nanos, double perSecond, int seed)
      throws IOException, InterruptedException {
    return measure(NO_LEAD_IN, () -> run(nanos, perSecond, seed));
  }

  private static long leadIn(long nanos) {
    return Math.min(nanos, LEAD_IN_NANOS_MAX);
  }

  private Run run(long nanos, double perSecond, int seed) throws IOException, InterruptedException {
    if (perSecond > 0) {
      return load.runAtRate(nanos, perSecond, seed);
    }
    long start = System.nanoTime();
    TimeUnit.NANOSECONDS.sleep(nanos);
    return new Run(0, System.nanoTime() - start, 0);
  }

  private Sample measure(LoadRun leadIn, LoadRun loadRun) throws IOException, InterruptedException {
    Saves saves = saves();
    runOrExplain(leadIn);
    CpuReading before = CpuReading.of(process);
    Run run = runOrExplain(loadRun);
    Thread.sleep(SETTLE_MILLIS);
    // Read the CPU time before calling saves(), which sends INFO. That would distort the result:
    // one INFO costs about as much CPU time as an idle server uses in a second.
    CpuReading after = CpuReading.of(process);
    if (saves().anySince(saves)) {
      // Wait for the background save, because a child process's CPU time is counted only after it
      // exits.
      awaitNoSave();
      after = CpuReading.of(process);
    }
    return new Sample(run, after.since(before));
  }

  private Run runOrExplain(LoadRun loadRun) throws IOException, InterruptedException {
    try {
      return loadRun.run();
    } catch (IOException e) {
      throw server.explain(e);
    }
  }

  @Override
  public void close() throws IOException {
    load.close();
  }
}

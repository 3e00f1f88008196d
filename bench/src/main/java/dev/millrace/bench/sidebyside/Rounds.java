package dev.millrace.bench.sidebyside;

import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.comparison.Sample;
import dev.millrace.bench.comparison.Turn;
import dev.millrace.bench.load.Load;
import dev.millrace.bench.load.Run;
import dev.millrace.bench.servers.ThreadTimes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Runs the rounds of one workload. In a round every server has one short run, in random order,
 * while the others are idle.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class Rounds implements AutoCloseable {
  /**
   * The measurements of one round, by server.
   *
   * @param replicated the same measurements, but timed until the replicas have caught up; empty if
   *     there are no replicas
   */
  record Round(Map<String, Sample> samples, Map<String, Sample> replicated) {}

  private record Entrant(RunningServer server, Load load) {}

  private static final long WARMUP_RUN_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /**
   * Before each measurement, an unmeasured run warms the CPU caches. That run lasts a tenth as long
   * as the measurement.
   */
  private static final int LEAD_IN_DIVISOR = 10;

  /**
   * How long to wait for the server to go idle before reading its CPU time. The kernel reports
   * exact CPU times only for sleeping threads.
   */
  private static final long SETTLE_MILLIS = 2;

  private final Workload workload;
  private final RoundOptions options;
  private final List<Entrant> entrants = new ArrayList<>();

  Rounds(Workload workload, RoundOptions options) {
    this.workload = workload;
    this.options = options;
  }

  /**
   * Adds a server and its clients, and warms the server up. {@link #close} disconnects the clients.
   */
  void add(RunningServer server, Load load) throws IOException, InterruptedException {
    Entrant entrant = new Entrant(server, load);
    entrants.add(entrant);
    long deadline = System.nanoTime() + (long) (options.warmupSeconds * 1e9);
    long nanos = options.nanosMax(workload);
    for (int idleRuns = 0; idleRuns < options.warmup; ) {
      Sample sample = measure(entrant, nanos, options.requestsMax(workload));
      idleRuns = sample.isCompiling() && System.nanoTime() < deadline ? 0 : idleRuns + 1;
      nanos = sample.hasCompiler() ? Math.max(nanos, WARMUP_RUN_NANOS) : nanos;
      // As in a measured round, so that the JIT compiler has seen these commands too.
      server.awaitReplicas();
    }
    server.awaitReplicas();
  }

  Round runRound(RandomGenerator random) throws IOException, InterruptedException {
    Map<String, Sample> replicated = new HashMap<>();
    Collections.shuffle(entrants, random);
    Turn<Entrant> turn =
        entrant -> {
          try {
            return takeTurn(entrant, replicated);
          } catch (IOException e) {
            throw entrant.server.explain(e);
          }
        };
    return new Round(Turn.round(entrants, each -> each.server.title(), turn), replicated);
  }

  private Sample takeTurn(Entrant entrant, Map<String, Sample> replicated)
      throws IOException, InterruptedException {
    RunningServer server = entrant.server;
    long nanos = options.nanosMax(workload);
    long requests = options.requestsMax(workload);
    if (!workload.needsLongRuns() && !server.hasReplicas()) {
      entrant.load.run(nanos / LEAD_IN_DIVISOR, Math.ceilDiv(requests, LEAD_IN_DIVISOR));
      Thread.sleep(SETTLE_MILLIS);
    }
    if (!server.hasReplicas()) {
      return measure(entrant, nanos, requests);
    }
    ThreadTimes before = server.threadTimes();
    Sample sample = measure(entrant, nanos, requests);
    Run run = sample.run().longerBy(server.awaitReplicas());
    replicated.put(server.title(), new Sample(run, server.threadTimes().since(before)));
    return sample;
  }

  private Sample measure(Entrant entrant, long nanosMax, long requestsMax)
      throws IOException, InterruptedException {
    switch (workload.traffic().form()) {
      // Delete the list or stream, which would otherwise grow from run to run.
      case LPUSH -> entrant.server.call("DEL mylist");
      case XADD -> entrant.server.call("DEL mystream");
      default -> {}
    }
    ThreadTimes before = entrant.server.threadTimes();
    Run run = entrant.load.run(nanosMax, requestsMax);
    Thread.sleep(SETTLE_MILLIS);
    return new Sample(run, entrant.server.threadTimes().since(before));
  }

  @Override
  public void close() throws IOException {
    for (Entrant entrant : entrants) {
      entrant.load.close();
    }
  }
}

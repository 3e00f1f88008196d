package dev.millrace.bench.commands;

import dev.millrace.bench.commands.Workload.Step;
import dev.millrace.bench.comparison.Comparison;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.comparison.Sample;
import dev.millrace.bench.comparison.Turn;
import dev.millrace.bench.load.Run;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.ThreadTimes;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * Measures one workload on each server in turn.
 *
 * @param servers the servers, keyed by title
 * @param warmupNanos how long to wait at most for a server's JIT compiler to become idle
 */
record Measurement(
    Map<String, RunningServer> servers,
    List<String> peers,
    Predicate<Contender> isPeer,
    int rounds,
    long turnNanos,
    long warmupNanos) {
  private static final int PROBE_DEPTH = 8;
  private static final int DEPTH_MAX = 128;

  /**
   * The target CPU time for one pipeline on the fastest reference server. The pipeline depth is
   * derived from it.
   */
  private static final double PIPELINE_MICROS = 800;

  /**
   * The pause before reading CPU times. The kernel updates a thread's CPU time only at a timer tick
   * or when the thread sleeps.
   */
  private static final long SETTLING_NANOS = 1_000_000;

  /**
   * Measures a workload on all servers. A reference server that replies with an error is assumed to
   * lack the command, and is skipped.
   */
  Comparison of(Workload workload) throws IOException, InterruptedException {
    Map<String, RunningServer> supporting = new LinkedHashMap<>(servers);
    double peerMicros = Double.MAX_VALUE;
    for (String peer : peers) {
      RunningServer server = Objects.requireNonNull(supporting.get(peer));
      try (Resources resources = new Resources()) {
        Step step = workload.opener().open(clients(server, workload, resources), PROBE_DEPTH);
        step.run();
        peerMicros = Math.min(peerMicros, turn(server, step, turnNanos / 10).cpuMicros());
      } catch (Wire.ErrorReply e) {
        supporting.remove(peer);
        if (peers.stream().noneMatch(supporting::containsKey)) {
          throw server.explain(e);
        }
      }
    }
    return compare(
        workload, supporting, Math.clamp((long) (PIPELINE_MICROS / peerMicros), 2, DEPTH_MAX));
  }

  private Comparison compare(Workload workload, Map<String, RunningServer> supporting, int depth)
      throws IOException, InterruptedException {
    Comparison comparison =
        new Comparison(workload.title(), peers.stream().filter(supporting::containsKey).toList());
    try (Resources resources = new Resources()) {
      Map<RunningServer, Step> steps = new HashMap<>();
      for (RunningServer server : supporting.values()) {
        Step step = workload.opener().open(clients(server, workload, resources), depth);
        warmUp(server, step);
        steps.put(server, step);
      }
      Turn<Map.Entry<String, RunningServer>> turn =
          each ->
              turn(each.getValue(), Objects.requireNonNull(steps.get(each.getValue())), turnNanos);
      while (comparison.rounds() < rounds) {
        comparison.add(Turn.round(supporting.entrySet(), Map.Entry::getKey, turn));
      }
    }
    return comparison;
  }

  private Clients clients(RunningServer server, Workload workload, Resources resources) {
    return new Clients(
        server, isPeer.test(server.process().contender()), workload.kind(), resources);
  }

  private void warmUp(RunningServer server, Step step) throws IOException {
    long deadline = System.nanoTime() + warmupNanos;
    if (!turn(server, step, turnNanos / 10).hasCompiler()) {
      return;
    }
    // Continue until the JIT compiler has been idle for two runs in a row. One run is not enough,
    // because the compiler is also idle while the JVM is still profiling methods.
    for (int idleTurns = 0; idleTurns < 2 && System.nanoTime() < deadline; ) {
      idleTurns = turn(server, step, turnNanos).isCompiling() ? 0 : idleTurns + 1;
    }
  }

  private static Sample turn(RunningServer server, Step step, long nanos) throws IOException {
    ThreadTimes before = server.threadTimes();
    long start = System.nanoTime();
    long requests = 0;
    do {
      requests += step.run();
    } while (System.nanoTime() - start < nanos);
    Run run = new Run(requests, System.nanoTime() - start, 0);
    LockSupport.parkNanos(SETTLING_NANOS);
    return new Sample(run, server.threadTimes().since(before));
  }
}

package dev.millrace.bench.applications;

import dev.millrace.bench.comparison.Comparison;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.comparison.Sample;
import dev.millrace.bench.comparison.Turn;
import dev.millrace.bench.load.Run;
import dev.millrace.bench.servers.ThreadTimes;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Runs one application on each server in turn. */
record Measurement(Driver driver, List<RunningServer> servers, Duration turnLength) {
  /** Runs the application briefly on each server, and for the given time on each JVM. */
  void warmUp(Duration duration) throws IOException, InterruptedException {
    // All servers come first, so that the driver has seen them all before it is warmed up.
    List<RunningServer> jvms = new ArrayList<>();
    for (RunningServer server : servers) {
      if (turn(server, turnLength.dividedBy(4)).hasCompiler()) {
        jvms.add(server);
      }
    }
    for (RunningServer server : jvms) {
      // Warm up in turns, because their pauses reach code that a steady load does not.
      for (long end = System.nanoTime() + duration.toNanos(); System.nanoTime() < end; ) {
        turn(server, turnLength);
      }
    }
  }

  Report.Row measure(String title, List<String> peers, int rounds)
      throws IOException, InterruptedException {
    Comparison comparison = new Comparison(title, peers);
    List<RunningServer> order = new ArrayList<>(servers);
    while (comparison.rounds() < rounds) {
      comparison.add(Turn.round(order, RunningServer::title, server -> turn(server, turnLength)));
      order.add(order.removeFirst());
    }
    Map<String, Long> residentBytes = new HashMap<>();
    for (RunningServer server : servers) {
      residentBytes.put(server.title(), server.facts().residentBytes());
    }
    return new Report.Row(comparison, residentBytes);
  }

  private Sample turn(RunningServer server, Duration length)
      throws IOException, InterruptedException {
    try {
      ThreadTimes before = server.threadTimes();
      long start = System.nanoTime();
      long operations = driver.run(server.plainPort(), length);
      Run run = new Run(operations, System.nanoTime() - start, 0);
      Sample sample = new Sample(run, server.threadTimes().since(before));
      server.awaitReplicas();
      return sample;
    } catch (IOException e) {
      throw server.explain(e);
    }
  }
}

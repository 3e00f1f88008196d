package dev.millrace.bench.comparison;

import dev.millrace.bench.load.Run;
import dev.millrace.bench.servers.ThreadTimes;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The measurements of one load run against one server.
 *
 * @param threadNanos the server's CPU time, by thread name
 */
public record Sample(Run run, Map<String, Long> threadNanos) {
  private static final double IDLE_COMPILER_SHARE_MAX = 0.02;

  public double requestsPerSecond() {
    return run.requests() * 1e9 / run.nanos();
  }

  /** The server's CPU time per request. */
  public double cpuMicros() {
    return microsPerRequest(cpuNanos());
  }

  /** The server's CPU time in percent of one core. */
  public double cpuPercent() {
    return 100.0 * cpuNanos() / run.nanos();
  }

  /** Whether the JIT compiler was still busy, which means that the server is not warmed up yet. */
  public boolean isCompiling() {
    return compilerMicros() > IDLE_COMPILER_SHARE_MAX * cpuMicros();
  }

  public boolean hasCompiler() {
    return threadNanos.keySet().stream().anyMatch(ThreadTimes::isCompiler);
  }

  double compilerMicros() {
    Stream<String> compilers = threadNanos.keySet().stream().filter(ThreadTimes::isCompiler);
    return microsPerRequest(compilers.mapToLong(name -> threadNanos.getOrDefault(name, 0L)).sum());
  }

  public double generatorMicros() {
    return microsPerRequest(run.cpuNanos());
  }

  /** The fraction of a core that the generator used. Near 1, the generator is the limit. */
  public double generatorBusy() {
    return (double) run.cpuNanos() / run.nanos();
  }

  private long cpuNanos() {
    return threadNanos.values().stream().mapToLong(Long::longValue).sum();
  }

  private double microsPerRequest(long nanos) {
    return nanos / 1e3 / run.requests();
  }
}

package dev.millrace.bench.sidebyside;

import dev.millrace.bench.load.Run;
import java.util.Map;

/**
 * One run against one server.
 *
 * @param threadNanos the server's CPU time, by thread name
 */
record Sample(Run run, Map<String, Long> threadNanos) {
  /** In the names of the JIT compiler's threads, which Linux cuts to 15 characters. */
  private static final String COMPILER = " CompilerThre";

  double requestsPerSecond() {
    return run.requests() * 1e9 / run.nanos();
  }

  /** The server's CPU time per request. */
  double cpuMicros() {
    return microsPerRequest(threadNanos.values().stream().mapToLong(Long::longValue).sum());
  }

  double threadMicros(String thread) {
    return microsPerRequest(threadNanos.getOrDefault(thread, 0L));
  }

  boolean hasCompiler() {
    return threadNanos.keySet().stream().anyMatch(name -> name.contains(COMPILER));
  }

  double compilerMicros() {
    return threadNanos.keySet().stream()
        .filter(name -> name.contains(COMPILER))
        .mapToDouble(this::threadMicros)
        .sum();
  }

  double generatorMicros() {
    return microsPerRequest(run.cpuNanos());
  }

  /** The fraction of a core that the generator used. Near 1, the generator is the limit. */
  double generatorBusy() {
    return (double) run.cpuNanos() / run.nanos();
  }

  private double microsPerRequest(long nanos) {
    return nanos / 1e3 / run.requests();
  }
}

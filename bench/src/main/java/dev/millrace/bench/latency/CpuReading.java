package dev.millrace.bench.latency;

import dev.millrace.bench.servers.ProcessFacts;
import dev.millrace.bench.servers.ThreadTimes;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The CPU time that a server has used so far, including threads and child processes that have
 * exited.
 */
record CpuReading(ThreadTimes threads, long processMicros, long childrenMicros) {
  /**
   * The CPU time of exited threads is ignored below this threshold, because it may be a rounding
   * error. We compute it as the process total minus the live threads, and the total comes from two
   * counters with a resolution of 10 ms.
   */
  private static final long ENDED_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(30);

  static CpuReading of(ProcessFacts process) throws IOException {
    return new CpuReading(
        new ThreadTimes(process.pid()), process.cpuMicros(), process.endedChildrenMicros());
  }

  /** The nanoseconds used since an earlier reading, by thread name. */
  Map<String, Long> since(CpuReading earlier) {
    Map<String, Long> nanos = threads.since(earlier.threads);
    long ended =
        TimeUnit.MICROSECONDS.toNanos(processMicros - earlier.processMicros)
            - nanos.values().stream().mapToLong(Long::longValue).sum();
    if (ended >= ENDED_NANOS_MIN) {
      nanos.put("ended threads", ended);
    }
    nanos.put("forks", TimeUnit.MICROSECONDS.toNanos(childrenMicros - earlier.childrenMicros));
    return nanos;
  }
}

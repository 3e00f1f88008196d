package dev.millrace.engine.warmup;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.function.DoubleSupplier;

/**
 * Limits a replica's {@link WarmUp} to spare CPU time, by pauses between its rounds. A low thread
 * priority would hold back neither the JIT compiler nor a server in another cgroup.
 *
 * <p>Owned by: one thread at a time.
 */
final class WarmUpPace {

  /** The kernel counts CPU time in ticks, so the load of a shorter period is imprecise. */
  private static final long SAMPLE_MILLIS = 200;

  private static final double IDLE_LOAD = 0.4;
  private static final double FULL_LOAD = 0.7;
  private static final long PAUSE_MILLIS_MAX = 100;

  /** The pause in a peak. It is repeated until the peak ends, without a round in between. */
  static final long PEAK_PAUSE_MILLIS = 2000;

  /** How long the warm-up waits for peaks in total. After that, a full load counts as normal. */
  private static final long PEAK_MILLIS_MAX = 120_000;

  private final DoubleSupplier cpuLoad;
  private long nextSampleMillis = Long.MIN_VALUE;
  private double load = 1;
  private long peakMillis;

  /**
   * Creates the pace.
   *
   * @param cpuLoad the share of all cores that was used since the last call; negative if unknown
   */
  WarmUpPace(DoubleSupplier cpuLoad) {
    this.cpuLoad = cpuLoad;
  }

  /** The load of the machine, or of the container's CPU limit. */
  static double systemLoad() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
        ? system.getCpuLoad()
        : -1;
  }

  /** How long to pause before the next round. */
  long pauseMillis(long nowMillis) {
    if (nowMillis >= nextSampleMillis) {
      nextSampleMillis = nowMillis + SAMPLE_MILLIS;
      double previous = load;
      load = cpuLoad.getAsDouble();
      // One full sample may be the warm-up's own work.
      if (Math.min(previous, load) >= FULL_LOAD && peakMillis < PEAK_MILLIS_MAX) {
        peakMillis += PEAK_PAUSE_MILLIS;
        // A change of role may cut the pause short.
        nextSampleMillis = nowMillis;
        return PEAK_PAUSE_MILLIS;
      }
    }
    double shortage = Math.clamp((load - IDLE_LOAD) / (FULL_LOAD - IDLE_LOAD), 0, 1);
    return (long) (PAUSE_MILLIS_MAX * shortage * shortage);
  }
}

package dev.millrace.engine.warmup;

import com.sun.management.OperatingSystemMXBean;
import dev.millrace.engine.config.CpuQuota;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Charges the rehearsal with all CPU time of the process that the real server's threads did not
 * use. That includes the JIT compiler and the garbage collector.
 *
 * <p>Owned by: the rehearsal's thread, whose thread group is that of the temporary servers.
 */
final class CpuMeter implements SpareTime.Meter {
  private final OperatingSystemMXBean system =
      ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
  private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();
  private final double cores =
      Math.min(Runtime.getRuntime().availableProcessors(), CpuQuota.CURRENT.cores());
  private Map<Long, Long> nanosByThread = Map.of();
  private long processNanos;

  CpuMeter() {
    long _ = ownNanos();
    double _ = load();
  }

  @Override
  public double cores() {
    return cores;
  }

  @Override
  public long ownNanos() {
    long before = processNanos;
    processNanos = system.getProcessCpuTime();
    return processNanos - before - realServerNanos();
  }

  private long realServerNanos() {
    ThreadGroup own = Objects.requireNonNull(Thread.currentThread().getThreadGroup());
    ThreadGroup root = own;
    while (root.getParent() != null) {
      root = root.getParent();
    }
    Thread[] all = new Thread[2 * root.activeCount()];
    Map<Long, Long> now = new HashMap<>();
    long sum = 0;
    for (int i = root.enumerate(all) - 1; i >= 0; i--) {
      long id = all[i].threadId();
      long nanos = own.equals(all[i].getThreadGroup()) ? -1 : threads.getThreadCpuTime(id);
      if (nanos >= 0) {
        now.put(id, nanos);
        sum += nanos - nanosByThread.getOrDefault(id, 0L);
      }
    }
    nanosByThread = now;
    return sum;
  }

  @Override
  public double load() {
    return system.getCpuLoad();
  }
}

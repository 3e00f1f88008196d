package dev.millrace.engine.memory;

import java.lang.management.ManagementFactory;

/** How much memory the machine has. Stateless; any thread. */
public final class MachineMemory {
  /** Cached, because the JVM reads several cgroup files to compute this value. */
  private static final long TOTAL_BYTES = readTotalBytes();

  private MachineMemory() {}

  /** Total memory in bytes, or 0 if unknown. */
  public static long totalBytes() {
    return TOTAL_BYTES;
  }

  private static long readTotalBytes() {
    return ManagementFactory.getOperatingSystemMXBean()
            instanceof com.sun.management.OperatingSystemMXBean system
        ? system.getTotalMemorySize()
        : 0;
  }
}

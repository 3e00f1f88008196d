package dev.millrace.engine.net;

import dev.millrace.engine.memory.MachineMemory;
import dev.millrace.engine.memory.Pages;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.OptionalLong;

/**
 * A server's memory usage as reported by the JVM and the kernel. The defaults return real figures;
 * a simulation overrides them, because its servers share one JVM.
 */
public interface ProcessMemory {
  ProcessMemory SYSTEM = new ProcessMemory() {};

  default long heapMaxBytes() {
    return Runtime.getRuntime().maxMemory();
  }

  /** The used Java heap, including uncollected garbage. */
  default long heapUsedBytes() {
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }

  /**
   * How much garbage the heap may hold. Only the launcher limits it, because an embedded server
   * does not own its JVM.
   */
  default long garbageBytesMax() {
    return (long) Integer.getInteger("millrace.garbage.megabytes", Integer.MAX_VALUE) << 20;
  }

  default void collectGarbage() {
    System.gc();
  }

  default long machineBytes() {
    return MachineMemory.totalBytes();
  }

  /** The RSS, or empty without procfs. Reading procfs involves no disk I/O and does not block. */
  default OptionalLong residentBytes() {
    try (InputStream statm = new FileInputStream("/proc/self/statm")) {
      byte[] line = new byte[128];
      String[] pages =
          new String(line, 0, Math.max(0, statm.read(line)), StandardCharsets.US_ASCII)
              .split(" ", 3);
      return OptionalLong.of(Long.parseLong(pages[1]) * Pages.PAGE_BYTES);
    } catch (IOException | NumberFormatException | IndexOutOfBoundsException e) {
      return OptionalLong.empty();
    }
  }
}

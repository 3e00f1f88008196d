package dev.millrace.engine.warmup;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.CpuQuota;
import dev.millrace.engine.config.MemoryAdvice;
import dev.millrace.engine.config.SystemMemory;
import dev.millrace.engine.net.Descriptors;
import dev.millrace.engine.net.ProcessMemory;
import java.io.IOException;
import java.util.Optional;

/** The CPU quota, memory and file descriptors that the real server can spare. Reads procfs. */
record Room(Config config, CpuQuota quota) {
  /** The JIT compiler's code and scratch memory, as measured. */
  private static final long COMPILER_BYTES = 64L << 20;

  /** Covers the files of the temporary AOF, which do not count as resident. */
  private static final long RESERVE_BYTES = 16L << 20;

  private static final int RESERVE_DESCRIPTORS = 256;
  private static final int STAGE_DESCRIPTORS = 256;

  /** Fails unless a stage may open. */
  void require(Stage.Part part) throws IOException {
    Optional<String> lack =
        lackOf(
            part.bytes + COMPILER_BYTES + RESERVE_BYTES, STAGE_DESCRIPTORS + RESERVE_DESCRIPTORS);
    if (lack.isPresent()) {
      throw new IOException(lack.get());
    }
  }

  /** Whether a stage may stay open. */
  boolean keepsReserve() {
    return lackOf(RESERVE_BYTES, RESERVE_DESCRIPTORS).isEmpty();
  }

  /**
   * The JIT compiler cannot be paced. It takes a whole core for many periods of a quota, and the
   * kernel then stops all threads of the process.
   */
  Optional<String> lackOfCpu() {
    double cores = quota.cores();
    return cores < 1
        ? Optional.of(
            "it needs a CPU limit of one core or more, and the limit is "
                + Math.round(cores * 1000)
                + "m")
        : Optional.empty();
  }

  private Optional<String> lackOf(long bytes, int descriptors) {
    return lackOfCpu().or(() -> lackOfSpace(bytes, descriptors));
  }

  private Optional<String> lackOfSpace(long bytes, int descriptors) {
    long maxmemory = config.memory.maxmemory.value();
    long resident = ProcessMemory.SYSTEM.residentBytes().orElse(0);
    long advised = MemoryAdvice.processBytes(maxmemory);
    String needs = "it needs " + (bytes >> 20) + " MB, ";
    if (maxmemory != 0 && resident + bytes > advised) {
      return Optional.of(
          needs
              + "and with this maxmemory the process should stay within "
              + (advised >> 20)
              + " MB");
    }
    long available = SystemMemory.CURRENT.availableBytes();
    if (bytes > available) {
      return Optional.of(
          needs + "and the machine or container has " + (available >> 20) + " MB left");
    }
    return descriptors > Descriptors.spare()
        ? Optional.of("it needs " + descriptors + " free file descriptors; raise ulimit -n")
        : Optional.empty();
  }
}

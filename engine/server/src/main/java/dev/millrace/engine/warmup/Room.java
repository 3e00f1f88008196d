package dev.millrace.engine.warmup;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.MemoryAdvice;
import dev.millrace.engine.config.SystemMemory;
import dev.millrace.engine.net.Descriptors;
import dev.millrace.engine.net.ProcessMemory;
import java.io.IOException;

/** The memory and the file descriptors that the real server can spare. Reads procfs. */
record Room(Config config) {
  /** The JIT compiler's code and scratch memory, as measured. */
  private static final long COMPILER_BYTES = 48L << 20;

  /** Covers the files of the temporary AOF, which do not count as resident. */
  private static final long RESERVE_BYTES = 16L << 20;

  private static final int RESERVE_DESCRIPTORS = 256;
  private static final int STAGE_DESCRIPTORS = 256;

  /** Fails unless a stage may open. */
  void require(Stage.Part part) throws IOException {
    if (!has(
        part.bytes + COMPILER_BYTES + RESERVE_BYTES, STAGE_DESCRIPTORS + RESERVE_DESCRIPTORS)) {
      throw new IOException("too little memory or too few file descriptors are left");
    }
  }

  /** Whether a stage may stay open. */
  boolean keepsReserve() {
    return has(RESERVE_BYTES, RESERVE_DESCRIPTORS);
  }

  private boolean has(long bytes, int descriptors) {
    long maxmemory = config.memory.maxmemory.value();
    long resident = ProcessMemory.SYSTEM.residentBytes().orElse(0);
    return (maxmemory == 0 || resident + bytes <= MemoryAdvice.processBytes(maxmemory))
        && bytes <= SystemMemory.CURRENT.availableBytes()
        && descriptors <= Descriptors.spare();
  }
}

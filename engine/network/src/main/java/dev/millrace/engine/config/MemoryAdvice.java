package dev.millrace.engine.config;

import java.util.Optional;

/**
 * The formula that relates {@code maxmemory} to the memory of the whole process. The manual and the
 * Helm chart state the same one.
 */
public final class MemoryAdvice {
  private static final long JVM_BYTES = 192L << 20;

  private MemoryAdvice() {}

  /** The memory to provide for this much data: half as much again, and the JVM's own. */
  public static long processBytes(long dataBytes) {
    return JVM_BYTES + dataBytes + dataBytes / 2;
  }

  /** A warning if {@code maxmemory}, which is 0 if not set, leaves too little of a memory limit. */
  public static Optional<String> warning(long maxmemoryBytes, long limitBytes) {
    long fittingBytes = (limitBytes - JVM_BYTES) / 3 * 2;
    if (maxmemoryBytes > 0 && maxmemoryBytes <= fittingBytes) {
      return Optional.empty();
    }
    return Optional.of(
        "maxmemory %s, and this container or service will be OOM-killed at %d MB: %s"
            .formatted(
                maxmemoryBytes == 0
                    ? "is not set"
                    : "leaves too little for the JVM, clients and fragmentation",
                limitBytes >> 20,
                fittingBytes >> 20 > 0
                    ? "set maxmemory to " + (fittingBytes >> 20) + "mb or less, or raise the limit"
                    : "raise the limit to " + (JVM_BYTES >> 20) + " MB plus 1.5 times maxmemory"));
  }
}

package dev.millrace.tools.bucket;

/**
 * Limits heap growth during uploads and downloads by triggering garbage collections (law L7).
 * Transfer buffers are too large for the young generation. Without this class, the JVM would grow
 * the old generation to the maximum heap size before collecting them. Lowering that maximum is not
 * an option, because restoring large keys needs the space.
 *
 * <p>Thread-safe.
 */
final class HeapGrowth {
  private static final long GARBAGE_BYTES_MAX = 64 << 20;

  private static long liveBytes;

  private HeapGrowth() {}

  /**
   * Runs a garbage collection if heap usage has grown by more than {@link #GARBAGE_BYTES_MAX} since
   * the last one.
   */
  static synchronized void limit() {
    if (usedBytes() > liveBytes + GARBAGE_BYTES_MAX) {
      System.gc();
      liveBytes = usedBytes();
    }
  }

  private static long usedBytes() {
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }
}

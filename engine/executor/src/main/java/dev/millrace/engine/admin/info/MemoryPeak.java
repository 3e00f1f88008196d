package dev.millrace.engine.admin.info;

import java.util.function.LongSupplier;

/**
 * Tracks used memory and its sampled peak. Call {@link #sample} periodically. The Java heap is not
 * included, but reported separately. It is runtime overhead, and its usage depends more on the last
 * GC than on the data.
 *
 * <p>Owned by: executor thread.
 */
public final class MemoryPeak {
  private final MemoryStatus memory;
  private final LongSupplier clockMillis;
  private long peakBytes;
  private long peakMillis;

  public MemoryPeak(MemoryStatus memory, LongSupplier clockMillis) {
    this.clockMillis = clockMillis;
    this.memory = memory;
  }

  /** Memory used by the dataset, buffers and scripts. */
  public long usedBytes() {
    return memory.datasetBytes()
        + memory.streamBytes()
        + memory.clientBytes()
        + memory.replicaBytes()
        + memory.scripts().scriptBytes()
        + memory.scripts().functionBytes();
  }

  /** Samples used memory and updates the peak. */
  public void sample() {
    long used = usedBytes();
    if (used > peakBytes) {
      peakBytes = used;
      peakMillis = clockMillis.getAsLong();
    }
  }

  /** The highest usage sampled, including the current usage. */
  public long peakBytes() {
    sample();
    return peakBytes;
  }

  /** When the peak was first seen, in milliseconds since the epoch. */
  long peakMillis() {
    return peakMillis;
  }

  /** Resets the peak, for CONFIG RESETSTAT. */
  public void reset() {
    peakBytes = 0;
  }
}

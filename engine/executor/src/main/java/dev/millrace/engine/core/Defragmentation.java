package dev.millrace.engine.core;

import dev.millrace.engine.admin.latency.LatencyMonitor;
import dev.millrace.engine.config.MemorySettings;
import dev.millrace.engine.keyspace.ActiveDefrag;
import dev.millrace.engine.keyspace.DefragPolicy;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.Share;
import dev.millrace.engine.pipeline.Slice;

/**
 * Runs active defragmentation. Each timer tick checks for fragmentation. While memory is
 * fragmented, a pass gets the share of the executor's time that the directives give it.
 * Defragmentation changes no data and propagates nothing, so it also runs on a replica, during a
 * snapshot and while clients are paused.
 *
 * <p>Owned by: executor thread.
 */
public record Defragmentation(ActiveDefrag defrag, LatencyMonitor latency)
    implements Periodic, Slice, Share {

  /** The current values of the directives. */
  public static DefragPolicy policyOf(MemorySettings settings) {
    return new DefragPolicy(
        settings.activedefrag.value(),
        settings.activeDefragIgnoreBytes.value(),
        settings.activeDefragThresholdLower.intValue(),
        settings.activeDefragThresholdUpper.intValue(),
        settings.activeDefragCycleMin.intValue(),
        settings.activeDefragCycleMax.intValue(),
        settings.activeDefragMaxScanFields.value(),
        settings.maxmemory.value());
  }

  @Override
  public void tick(long nowMillis) {
    defrag.check();
  }

  @Override
  public boolean run(long nowMillis) {
    long nanos = defrag.slice(STEP_NANOS);
    if (nanos > 0) {
      latency.recordEvent("active-defrag-cycle", nanos);
    }
    return defrag.effortPercent() > 0;
  }

  @Override
  public double fraction() {
    return defrag.effortPercent() / 100.0;
  }

  @Override
  public boolean mayShrink() {
    return !defrag.isBeyondMaxmemory();
  }

  @Override
  public boolean limitsIdleServer() {
    return true;
  }
}

package dev.millrace.engine.core;

import dev.millrace.engine.admin.latency.LatencyMonitor;
import dev.millrace.engine.keyspace.ActiveDefrag;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.Slice;

/**
 * Runs active defragmentation. Each timer tick checks for fragmentation. While memory is
 * fragmented, a little work is done after each executor loop iteration. Defragmentation changes no
 * data and propagates nothing, so it also runs on a replica, during a snapshot and while clients
 * are paused.
 *
 * <p>Owned by: executor thread.
 */
public record Defragmentation(ActiveDefrag defrag, LatencyMonitor latency)
    implements Periodic, Slice {
  @Override
  public void tick(long nowMillis) {
    defrag.check();
  }

  @Override
  public boolean run(long nowMillis) {
    long nanos = defrag.slice();
    if (nanos > 0) {
      latency.recordEvent("active-defrag-cycle", nanos);
    }
    return defrag.effortPercent() > 0;
  }
}

package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.SlabAllocator;
import java.util.concurrent.TimeUnit;

/**
 * Starts defragmentation passes ({@link Compaction}) when slabs are fragmented, and decides which
 * share of the time they need. A server's executor grants that share; a replay calls {@link
 * #keepUp}.
 *
 * <p>Owned by: executor thread.
 */
public final class ActiveDefrag {
  /**
   * Memory growth that triggers an extra fragmentation check. A fast client can add tens of
   * megabytes between periodic checks.
   */
  private static final long GROWTH_BYTES = 1 << 20;

  /** How long to wait before retrying when a pass could not reduce the fragmentation. */
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final SlabAllocator memory;
  private final KeyspaceClock clock;
  private final KeyspaceStatistics statistics;
  private final BlockMover mover;
  private final Compaction compaction;
  private DefragPolicy policy = DefragPolicy.OFF;

  /** The percentage of executor time given to defragmentation; 0 while no pass is running. */
  private int effortPercent;

  private long lastSliceNanos;
  private long hitsBeforePass;
  private long checkedReservedBytes;
  private long peakUsedBytes;

  // Set when a defragmentation pass could not move any block. stuckBytes is the memory still lost
  // to fragmentation, and stuckNanos is when the pass ended. After any other pass, stuckBytes is 0.
  private long stuckBytes;
  private long stuckNanos;

  ActiveDefrag(Keyspace keyspace) {
    this.memory = keyspace.store().memory();
    this.clock = keyspace.clock();
    this.statistics = keyspace.statistics();
    this.mover = BlockMover.ofSparseSlabs(memory);
    this.compaction = new Compaction(keyspace, mover);
  }

  /** Applies new settings, including to a running pass. */
  public void policy(DefragPolicy changed) {
    policy = changed;
    stuckBytes = 0;
    if (effortPercent == 0) {
      return;
    }
    if (changed.enabled()) {
      effortPercent = neededEffort();
    } else {
      compaction.restart();
      stop();
    }
  }

  /** active_defrag_running: the current percentage of executor time, or 0 when idle. */
  public int effortPercent() {
    return effortPercent;
  }

  /** Whether the slabs take more than {@code maxmemory}, which a pass then enforces. */
  public boolean isBeyondMaxmemory() {
    return policy.maxmemoryBytes() > 0 && memory.reservedBytes() > policy.maxmemoryBytes();
  }

  /**
   * Measures fragmentation, and starts a pass or raises the running pass's CPU share. Called ten
   * times a second.
   */
  public void check() {
    checkedReservedBytes = memory.reservedBytes();
    peakUsedBytes = Math.max(peakUsedBytes, memory.usedBytes());
    if (policy.enabled() && memory.usedBytes() < peakUsedBytes / 2) {
      // The dataset has shrunk by more than half, so release the pages that were prefaulted for
      // growing hash tables. Do not wait for a defragmentation pass to release them, because
      // FLUSHDB and FLUSHALL trigger no pass.
      peakUsedBytes = memory.usedBytes();
      memory.releasePrepared();
    }
    if (effortPercent > 0) {
      // As in Redis, never lower the CPU share during a pass, because memory is freed only when the
      // pass ends.
      effortPercent = Math.max(effortPercent, neededEffort());
    } else if (isPassNeeded()) {
      lastSliceNanos = clock.nanos();
      beginPass();
    }
  }

  /**
   * Continues a running pass for about the given time.
   *
   * @return the time spent, in nanoseconds
   */
  public long slice(long budgetNanos) {
    if (memory.reservedBytes() - checkedReservedBytes >= GROWTH_BYTES) {
      check();
    }
    if (effortPercent == 0) {
      return 0;
    }
    long start = clock.nanos();
    long now = start;
    while (now - start < budgetNanos && effortPercent > 0) {
      if (!compaction.step(policy.maxScanFields())) {
        endPass();
      }
      now = clock.nanos();
    }
    statistics.defragNanos += now - lastSliceNanos;
    statistics.currentDefragNanos += effortPercent > 0 ? now - lastSliceNanos : 0;
    lastSliceNanos = now;
    return now - start;
  }

  /**
   * Defragments in a replay, which has neither ticks nor background tasks. A pass takes its share
   * of the time since the last call. Call between commands.
   */
  public void keepUp() {
    check();
    if (effortPercent > 0) {
      slice((clock.nanos() - lastSliceNanos) * effortPercent / (100 - effortPercent));
    }
  }

  private boolean isPassNeeded() {
    long waste = memory.reclaimableBytes();
    if (stuckBytes > 0 && clock.nanos() - stuckNanos >= RETRY_NANOS) {
      stuckBytes = 0;
    }
    return policy.shouldStart(waste - stuckBytes, memory.usedBytes());
  }

  private int neededEffort() {
    return policy.effortPercent(
        memory.reclaimableBytes(), memory.usedBytes(), memory.reservedBytes());
  }

  private void beginPass() {
    hitsBeforePass = mover.hits();
    effortPercent = neededEffort();
  }

  private void endPass() {
    checkedReservedBytes = memory.reservedBytes();
    stuckBytes = 0;
    if (mover.hits() == hitsBeforePass) {
      // The pass moved no block. Any remaining fragmentation comes from cached empty slabs, or from
      // blocks that belong to no key. Release the empty slabs. Then record how many bytes are still
      // wasted, so that those bytes do not trigger another pass at once.
      memory.trim();
      stuckBytes = memory.reclaimableBytes();
      stuckNanos = clock.nanos();
    }
    if (isPassNeeded()) {
      beginPass();
    } else {
      memory.releasePrepared();
      stop();
    }
  }

  private void stop() {
    effortPercent = 0;
    statistics.currentDefragNanos = 0;
  }
}

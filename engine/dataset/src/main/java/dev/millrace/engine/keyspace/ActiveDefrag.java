package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.SlabAllocator;
import java.util.concurrent.TimeUnit;

/**
 * Starts passes of {@link Compaction} when slabs waste memory, and gives them their share of the
 * executor's time. Time is earned as it passes and spent after each round, so a slice is short when
 * rounds are short, and a client's latency grows by about that share and not by a fixed pause.
 *
 * <p>Owned by: executor thread.
 */
public final class ActiveDefrag {
  private static final long SLICE_NANOS_MAX = 1_000_000;

  /** A fast writer adds tens of megabytes between two ticks: growth by this much is checked too. */
  private static final long GROWTH_BYTES = 1 << 20;

  /** After a pass that moved nothing, the same waste is left alone for this long. */
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final SlabAllocator memory;
  private final KeyspaceClock clock;
  private final KeyspaceStatistics statistics;
  private final BlockMover mover;
  private final Compaction compaction;
  private DefragPolicy policy = DefragPolicy.OFF;

  /** 0 while no pass runs. */
  private int effortPercent;

  /** Time earned and not spent; negative after a step that took longer than was saved. */
  private long savedNanos;

  private long earnedUntilNanos;
  private long hitsBeforePass;
  private long checkedReservedBytes;
  private long peakUsedBytes;

  // The waste that the last pass could not reduce, or 0, and when that pass ended.
  private long stuckBytes;
  private long stuckNanos;

  ActiveDefrag(Keyspace keyspace) {
    this.memory = keyspace.store().memory();
    this.clock = keyspace.clock();
    this.statistics = keyspace.statistics();
    this.mover = BlockMover.ofSparseSlabs(memory);
    this.compaction = new Compaction(keyspace, mover);
  }

  /** Applies other directives, also to a pass that is running. */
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

  /** active_defrag_running: the percentage of the executor's time that it takes, or 0. */
  public int effortPercent() {
    return effortPercent;
  }

  /** Measures the waste, and starts a pass or raises its effort; ten times a second. */
  public void check() {
    checkedReservedBytes = memory.reservedBytes();
    peakUsedBytes = Math.max(peakUsedBytes, memory.usedBytes());
    if (policy.enabled() && memory.usedBytes() < peakUsedBytes / 2) {
      // A table that was about to grow will not, and a flush leaves no waste to start a pass.
      peakUsedBytes = memory.usedBytes();
      memory.releasePrepared();
    }
    if (effortPercent > 0) {
      // As in Redis it is not lowered during a pass, whose gain comes at its end.
      effortPercent = Math.max(effortPercent, neededEffort());
    } else if (isPassNeeded()) {
      savedNanos = 0;
      earnedUntilNanos = clock.nanos();
      beginPass();
    }
  }

  /**
   * Compacts for the time that was earned since the last call; after each round.
   *
   * @return how long it worked, in nanoseconds
   */
  public long slice() {
    if (memory.reservedBytes() - checkedReservedBytes >= GROWTH_BYTES) {
      check();
    }
    if (effortPercent == 0) {
      return 0;
    }
    long start = clock.nanos();
    long passed = start - earnedUntilNanos;
    earnedUntilNanos = start;
    statistics.defragNanos += passed;
    statistics.currentDefragNanos += passed;
    savedNanos = Math.min(SLICE_NANOS_MAX, savedNanos + passed * effortPercent / 100);
    long spent = 0;
    while (spent < savedNanos && effortPercent > 0) {
      if (!compaction.step(policy.maxScanFields())) {
        endPass();
      }
      spent = clock.nanos() - start;
    }
    savedNanos -= spent;
    return spent;
  }

  private boolean isPassNeeded() {
    long waste = memory.reclaimableBytes();
    if (stuckBytes > 0 && clock.nanos() - stuckNanos >= RETRY_NANOS) {
      stuckBytes = 0;
    }
    return policy.startsAt(waste - stuckBytes, memory.usedBytes());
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
      // What remains are empty slabs kept for reuse, or blocks that no key holds.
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

package dev.millrace.engine.persistence.rewrite;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.core.CatchUp;
import dev.millrace.engine.persistence.lifecycle.BaseRequests;
import dev.millrace.engine.persistence.lifecycle.Bases;
import dev.millrace.engine.persistence.rdb.RdbSaves;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.persistence.stream.StreamStore;
import dev.millrace.engine.pipeline.Slice;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gathers the facts for {@link RewritePolicy}, and carries out its decisions. That includes an AOF
 * that serves only replicas, which would otherwise grow forever.
 *
 * <p>Owned by: executor thread.
 */
public final class Rewrites implements Slice {
  private static final Logger LOG = LoggerFactory.getLogger(Rewrites.class);

  private final PersistenceSettings settings;
  private final StreamStore store;
  private final Snapshots snapshots;
  private final RdbSaves saves;
  private final Bases bases;
  private final BaseRequests requests;
  private final WritePeak peak;
  private final CatchUp catchUp;
  private final BooleanSupplier isShuttingDown;
  private long checkedOffset;
  private long beforeSnapshotOffset;

  /** The number of rewrites when the waiting save became due; -1 if none waits. */
  private long rewritesAtSave = -1;

  public Rewrites(
      PersistenceSettings settings,
      StreamStore store,
      Snapshots snapshots,
      RdbSaves saves,
      Bases bases,
      BaseRequests requests,
      WritePeak peak,
      CatchUp catchUp,
      BooleanSupplier isShuttingDown) {
    this.settings = settings;
    this.store = store;
    this.snapshots = snapshots;
    this.saves = saves;
    this.bases = bases;
    this.requests = requests;
    this.peak = peak;
    this.catchUp = catchUp;
    this.isShuttingDown = isShuttingDown;
  }

  /** Starts or postpones a rewrite that is due. Call about once a second. */
  public void tick(long nowMillis) {
    peak.sample(store.position().offset(), nowMillis);
    RewritePolicy.Decision decision = RewritePolicy.Decision.NOT_DUE;
    if (mayStart()) {
      SegmentedLog log = store.aof().require();
      RewriteFacts facts = factsOf(log);
      decision = RewritePolicy.decide(facts, peakOf(log));
      switch (decision) {
        case START_FOR_GROWTH, START_FOR_SPACE -> start(decision, facts, nowMillis);
        case NOT_DUE, WAIT -> {}
      }
    }
    requests.postponeGrowth(decision == RewritePolicy.Decision.WAIT);
  }

  private RewritePolicy.Peak peakOf(SegmentedLog log) {
    long rate = peak.bytesPerSecond();
    return new RewritePolicy.Peak(
        rate, catchUp.isInProgress(), log.retention().baseIntervalBytesMax(rate));
  }

  /**
   * Whether a save point may start its save beside the AOF now. In a peak it waits for the next
   * rewrite, and it never takes the space that a rewrite needs.
   */
  public boolean admitSave() {
    if (!mayStart()) {
      return false;
    }
    SegmentedLog log = store.aof().require();
    RewriteFacts facts = factsOf(log);
    if (rewritesAtSave < 0) {
      rewritesAtSave = requests.count();
    }
    boolean waits = requests.count() == rewritesAtSave && RewritePolicy.mayWait(facts, peakOf(log));
    if (waits || !RewritePolicy.hasRoomForDump(facts)) {
      return false;
    }
    rewritesAtSave = -1;
    return true;
  }

  /** Checks the space after each block of the stream, because one second can use all of it. */
  @Override
  public boolean run(long nowMillis) {
    long offset = store.stream().offset();
    if (!snapshots.isRunning()) {
      beforeSnapshotOffset = offset;
    }
    if (Math.abs(offset - checkedOffset) >= store.backlog().blockBytes()) {
      checkedOffset = offset;
      SegmentedLog log = store.aof().current();
      if (saves.isSavingOptionally()
          && !isShuttingDown.getAsBoolean()
          && log != null
          && !log.isInMemory()
          && RewritePolicy.isShort(factsOf(log))) {
        snapshots.cancel();
      }
      if (mayStart()) {
        RewriteFacts facts = factsOf(store.aof().require());
        if (RewritePolicy.isDueForSpace(facts)) {
          start(RewritePolicy.Decision.START_FOR_SPACE, facts, nowMillis);
        }
      }
    }
    return false;
  }

  private boolean mayStart() {
    return !snapshots.isRunning()
        && !isShuttingDown.getAsBoolean()
        && requests.mayAddAutomatic()
        && !requests.isBaseQueued()
        && !store.aof().require().isInMemory();
  }

  private void start(RewritePolicy.Decision decision, RewriteFacts facts, long nowMillis) {
    LOG.info(
        "writing a new AOF base: a restart would read {} bytes, and the last base has {} bytes{}",
        facts.baseBytes() + facts.logBytes(),
        facts.baseBytes(),
        decision == RewritePolicy.Decision.START_FOR_SPACE
            ? "; the volume has room for only " + facts.roomBytes() + " more"
            : "");
    requests.add(BaseRequests.Cause.GROWTH);
    requests.startBase(nowMillis);
  }

  /** Whether the running snapshot needs more time to end before the room runs out. */
  public boolean isBehind(SegmentedLog log) {
    if (log.isInMemory()) {
      return false;
    }
    long appendedBytes = Math.max(0, store.stream().offset() - beforeSnapshotOffset);
    return RewritePolicy.isBehind(factsOf(log), appendedBytes, snapshots.savedBytes());
  }

  /** Whether a replica that catches up must wait for the running base to free space. */
  public boolean pausesCatchUp(SegmentedLog log, long lagBytes) {
    if (log.isInMemory() || !bases.isJoinable()) {
      return false;
    }
    List<BaseInfo> all = log.bases();
    boolean freesSegments = all.isEmpty() || bases.cutOffset() > all.getFirst().offset();
    return freesSegments && RewritePolicy.pausesCatchUp(factsOf(log), lagBytes);
  }

  private RewriteFacts factsOf(SegmentedLog log) {
    long baseBytes = store.aof().baseBytes();
    return new RewriteFacts(
        settings.autoAofRewritePercentage.value(),
        settings.autoAofRewriteMinSize.value(),
        settings.autoAofRewritePercentage.isDefault() && settings.autoAofRewriteMinSize.isDefault(),
        settings.autoAofRewritePostpone.value(),
        baseBytes,
        store.aof().bytesToRead(store.position().offset()) - baseBytes,
        bases.bytesDuringNewest(log),
        snapshots.datasetBytes(),
        log.retention().roomBytesAt(store.stream().offset()),
        log.retention().autoBytes());
  }
}

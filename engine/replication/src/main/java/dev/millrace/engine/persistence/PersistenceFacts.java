package dev.millrace.engine.persistence;

import dev.millrace.engine.admin.info.DiskStatus;
import dev.millrace.engine.admin.info.PersistenceStatus;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle;
import dev.millrace.engine.persistence.lifecycle.BaseRequests;
import dev.millrace.engine.persistence.lifecycle.Bases;
import dev.millrace.engine.persistence.lifecycle.LogState;
import dev.millrace.engine.persistence.rdb.RdbSaves;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.persistence.stream.AofSettings;
import dev.millrace.engine.persistence.stream.CurrentAof;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Maps the state of saves, bases and the AOF to Redis's INFO fields.
 *
 * <p>Owned by: executor thread.
 */
final class PersistenceFacts implements PersistenceStatus {
  private final PersistenceSettings settings;
  private final Dataset dataset;
  private final Snapshots snapshots;
  private final RdbSaves saves;
  private final SaveRequests saveRequests;
  private final Bases bases;
  private final BaseRequests baseRequests;
  private final AofLifeCycle lifeCycle;
  private final CurrentAof aof;
  private final Supplier<DiskStatus> disk;
  private final BooleanSupplier replicasAwaitBase;

  PersistenceFacts(
      PersistenceSettings settings,
      Dataset dataset,
      SaveRequests saveRequests,
      BaseRequests baseRequests,
      AofLifeCycle lifeCycle,
      Bases bases,
      CurrentAof aof,
      Supplier<DiskStatus> disk,
      BooleanSupplier replicasAwaitBase) {
    this.settings = settings;
    this.dataset = dataset;
    this.snapshots = saveRequests.snapshots();
    this.saves = saveRequests.saves();
    this.saveRequests = saveRequests;
    this.bases = bases;
    this.baseRequests = baseRequests;
    this.lifeCycle = lifeCycle;
    this.aof = aof;
    this.disk = disk;
    this.replicasAwaitBase = replicasAwaitBase;
  }

  @Override
  public long lastSaveMillis() {
    return saves.lastSaveMillis();
  }

  @Override
  public boolean isSaving() {
    // Also report a snapshot for a full sync as a background save, as Redis does.
    return saveRequests.isSaving() || (bases.isJoinable() && replicasAwaitBase.getAsBoolean());
  }

  @Override
  public boolean lastSaveOk() {
    return saves.lastOk();
  }

  @Override
  public long saveFailuresInARow() {
    return saves.failuresInARow();
  }

  @Override
  public long baseFailuresInARow() {
    return bases.failuresInARow();
  }

  @Override
  public long lastSaveDurationMillis() {
    return saves.lastDurationMillis();
  }

  @Override
  public long saveStartedMillis() {
    return saves.isSaving() ? saves.startedMillis() : baseStartedMillis();
  }

  @Override
  public long keysProcessed() {
    return snapshots.emittedEntries();
  }

  @Override
  public long changesSinceSave() {
    return saveRequests.changesSince();
  }

  @Override
  public long saves() {
    return saveRequests.count();
  }

  @Override
  public long lastLoadKeys() {
    return dataset.keysLoaded();
  }

  @Override
  public long lastLoadKeysExpired() {
    return dataset.keysExpiredInFile();
  }

  @Override
  public boolean isAofEnabled() {
    return settings.appendonly.value();
  }

  @Override
  public boolean isTakingBase() {
    return bases.isInProgress()
        || (baseRequests.isBaseQueued() && saveRequests.isSavingFlush())
        || (baseRequests.isStartingForRestart() && !isStartDeferred())
        || baseRequests.has(BaseRequests.Cause.PROMOTION)
        || lifeCycle.state() == LogState.RENEWING;
  }

  @Override
  public boolean isBaseScheduled() {
    return baseRequests.isBaseScheduled()
        || (baseRequests.isStartingForRestart() && isStartDeferred());
  }

  private boolean isStartDeferred() {
    return snapshots.isRunning() || baseRequests.awaitsRetry();
  }

  @Override
  public long lastBaseDurationMillis() {
    return bases.lastDurationMillis();
  }

  @Override
  public long baseStartedMillis() {
    return bases.isInProgress() ? bases.startedMillis() : dataset.clock.getAsLong();
  }

  @Override
  public boolean lastBaseOk() {
    return !bases.lastFailed();
  }

  @Override
  public long bases() {
    return baseRequests.count();
  }

  @Override
  public boolean lastAofWriteOk() {
    return !lifeCycle.isFailing();
  }

  @Override
  public boolean isCrashSafe() {
    return (AofSettings.repliesAwaitFsync(settings) || settings.writesBeforeReply())
        && lifeCycle.isReadAtStart()
        && !lifeCycle.hasFailed()
        && !aof.require().checks().needsRepair()
        && !dataset.keyspace.hasLocalWrites();
  }

  @Override
  public long aofBytes() {
    return lifeCycle.bytesToRead();
  }

  @Override
  public long baseBytes() {
    return aof.baseBytes();
  }

  @Override
  public DiskStatus disk() {
    return disk.get();
  }
}

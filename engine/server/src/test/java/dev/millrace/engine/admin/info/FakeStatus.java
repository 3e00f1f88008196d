package dev.millrace.engine.admin.info;

import java.util.List;
import java.util.Map;

/** The status of a freshly started, empty server. */
public final class FakeStatus
    implements ServerStatus, MemoryStatus, PersistenceStatus, ReplicationStatus {
  @Override
  public String redisVersion() {
    return "7.0.15";
  }

  @Override
  public String version() {
    return "1.2.3";
  }

  @Override
  public String supervisor() {
    return "no";
  }

  @Override
  public String runId() {
    return "a".repeat(40);
  }

  @Override
  public long uptimeSeconds() {
    return 0;
  }

  @Override
  public int port() {
    return 1;
  }

  @Override
  public String tlsEngine() {
    return "none";
  }

  @Override
  public String tlsEngineReason() {
    return "TLS is not configured";
  }

  @Override
  public Map<String, Long> tlsExpiries() {
    return Map.of();
  }

  @Override
  public String warmUpState() {
    return "off";
  }

  @Override
  public String transport() {
    return "epoll";
  }

  @Override
  public long shutdownInMillis() {
    return -1;
  }

  @Override
  public long networkReads() {
    return 0;
  }

  @Override
  public long networkWrites() {
    return 0;
  }

  @Override
  public long networkInputBytes() {
    return 0;
  }

  @Override
  public long networkOutputBytes() {
    return 0;
  }

  @Override
  public long replicationInputBytes() {
    return 0;
  }

  @Override
  public long replicationOutputBytes() {
    return 0;
  }

  @Override
  public long fullSyncs() {
    return 0;
  }

  @Override
  public long partialSyncs() {
    return 0;
  }

  @Override
  public long partialSyncsRefused() {
    return 0;
  }

  @Override
  public long snapshotsStarted() {
    return 0;
  }

  @Override
  public long lastSnapshotPauseNanos() {
    return 0;
  }

  public LoadingStatus loading() {
    return new LoadingStatus(false, false, 0, 0, 0);
  }

  @Override
  public long datasetBytes() {
    return 1_000_000;
  }

  @Override
  public long reservedBytes() {
    return 2_000_000;
  }

  @Override
  public long backlogBytes() {
    return 0;
  }

  @Override
  public long streamBytes() {
    return 0;
  }

  @Override
  public long clientBytes() {
    return 0;
  }

  @Override
  public long residentBytes() {
    return 3_000_000;
  }

  @Override
  public long lazyFreePending() {
    return 0;
  }

  @Override
  public void purge() {}

  @Override
  public boolean isSaving() {
    return false;
  }

  @Override
  public long lastSaveMillis() {
    return 0;
  }

  @Override
  public long saveFailuresInARow() {
    return 0;
  }

  @Override
  public long baseFailuresInARow() {
    return 0;
  }

  @Override
  public boolean lastSaveOk() {
    return true;
  }

  @Override
  public long lastSaveDurationMillis() {
    return -1;
  }

  @Override
  public long saveStartedMillis() {
    return 0;
  }

  @Override
  public long changesSinceSave() {
    return 0;
  }

  @Override
  public long lastLoadKeys() {
    return 0;
  }

  @Override
  public long lastLoadKeysExpired() {
    return 0;
  }

  @Override
  public long saves() {
    return 0;
  }

  @Override
  public boolean isAofEnabled() {
    return true;
  }

  @Override
  public long keysProcessed() {
    return 0;
  }

  @Override
  public boolean isTakingBase() {
    return false;
  }

  @Override
  public boolean isBaseScheduled() {
    return false;
  }

  @Override
  public long lastBaseDurationMillis() {
    return -1;
  }

  @Override
  public long baseStartedMillis() {
    return 0;
  }

  @Override
  public boolean lastBaseOk() {
    return true;
  }

  @Override
  public long bases() {
    return 0;
  }

  @Override
  public boolean lastAofWriteOk() {
    return true;
  }

  @Override
  public long aofBytes() {
    return 0;
  }

  @Override
  public long baseBytes() {
    return 0;
  }

  @Override
  public boolean isReplica() {
    return false;
  }

  @Override
  public String failoverState() {
    return "no-failover";
  }

  @Override
  public void writeMaster(InfoWriter out) {}

  @Override
  public List<ReplicaLine> replicas() {
    return List.of();
  }

  @Override
  public String id() {
    return "b".repeat(40);
  }

  @Override
  public String secondId() {
    return "0".repeat(40);
  }

  @Override
  public long offset() {
    return 0;
  }

  @Override
  public long secondOffset() {
    return -1;
  }

  @Override
  public long backlogFirstByte() {
    return 0;
  }

  @Override
  public void writeAofFields(InfoWriter out) {}

  @Override
  public boolean isCrashSafe() {
    return true;
  }

  @Override
  public DiskStatus disk() {
    return new DiskStatus(
        0, 0, 0, DiskStatus.Fsyncs.NONE, new DiskStatus.Stalls(0, 0, 0), 0, false, 0);
  }

  @Override
  public long heapBytes() {
    return 1 << 20;
  }

  @Override
  public long machineBytes() {
    return 1L << 30;
  }

  @Override
  public int goodReplicas() {
    return -1;
  }
}

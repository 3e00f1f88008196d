package dev.millrace.engine.persistence;

import dev.millrace.engine.admin.Persistence;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.persistence.SaveRequests.Kind;
import dev.millrace.engine.persistence.SaveRequests.Request;
import dev.millrace.engine.persistence.lifecycle.BaseRequests;
import dev.millrace.engine.persistence.lifecycle.Bases;
import dev.millrace.engine.persistence.rdb.RdbSaves;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.pipeline.Slice;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Schedules SAVE, BGSAVE and BGREWRITEAOF. One snapshot runs at a time; other requests are queued,
 * and saves have priority.
 *
 * <p>Owned by: executor thread.
 */
final class ServerPersistence implements Persistence, Slice {
  private final Call call;
  private final LongSupplier clockMillis;
  private final Snapshots snapshots;
  private final RdbSaves saves;
  private final SaveRequests saveRequests;
  private final BaseRequests baseRequests;
  private final Bases bases;

  ServerPersistence(
      Call call,
      LongSupplier clockMillis,
      Snapshots snapshots,
      RdbSaves saves,
      SaveRequests saveRequests,
      BaseRequests baseRequests,
      Bases bases) {
    this.call = call;
    this.clockMillis = clockMillis;
    this.snapshots = snapshots;
    this.saves = saves;
    this.saveRequests = saveRequests;
    this.baseRequests = baseRequests;
    this.bases = bases;
  }

  @Override
  public Outcome save(boolean mayWait, Consumer<Boolean> ended) {
    return saveRequests.add(mayWait, new Request(Kind.BACKGROUND, ended), clockMillis.getAsLong());
  }

  @Override
  public Outcome saveInForeground(Consumer<Boolean> ended) {
    return saveRequests.add(true, new Request(Kind.FOREGROUND, ended), clockMillis.getAsLong());
  }

  @Override
  public Outcome takeBase() {
    if (bases.isInProgress() || baseRequests.isStartingForRestart()) {
      return Outcome.ALREADY;
    }
    baseRequests.add(BaseRequests.Cause.COMMAND);
    // Do not start inside a transaction. Its writes are not in the replication stream yet, so they
    // would end up both in the base snapshot and in the stream after the snapshot.
    if (!call.client().isExecuting()) {
      run(clockMillis.getAsLong());
    }
    return bases.isInProgress() ? Outcome.STARTED : Outcome.SCHEDULED;
  }

  @Override
  public Cancelled cancelSave() {
    return saveRequests.cancel();
  }

  /** See {@link SaveRequests#flushingAll}. */
  @Nullable BooleanSupplier flushingAll() {
    BooleanSupplier isUnsaved = saveRequests.flushingAll();
    if (isUnsaved != null && bases.isJoinable()) {
      // FLUSHALL needs an RDB save, but a snapshot for a full sync is running. Cancel that
      // snapshot: it would delay the save, and its keys are about to be deleted. As in Redis, the
      // replicas then sync the empty dataset.
      snapshots.cancel();
    }
    return isUnsaved;
  }

  @Override
  public long lastSaveMillis() {
    return saves.lastSaveMillis();
  }

  /** Starts the next queued RDB save or AOF base snapshot, unless a snapshot is already running. */
  @Override
  public boolean run(long nowMillis) {
    if (!snapshots.isRunning() && !saveRequests.startNext(nowMillis)) {
      baseRequests.startBase(nowMillis);
    }
    return false;
  }
}

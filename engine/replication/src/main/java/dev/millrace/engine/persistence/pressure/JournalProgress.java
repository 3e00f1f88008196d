package dev.millrace.engine.persistence.pressure;

import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.persistence.stream.AofSettings;
import dev.millrace.engine.persistence.stream.StreamStore;
import dev.millrace.engine.pipeline.CommitOffset;

/**
 * Tells {@link DiskPressure} how far AOF writes lag behind the replication stream.
 *
 * <p>Owned by: executor thread.
 */
public record JournalProgress(
    PersistenceSettings settings,
    StreamStore store,
    AofLifeCycle lifeCycle,
    Snapshots snapshots,
    CommitOffset commit)
    implements DiskPressure.Progress {
  @Override
  public long appendedOffset() {
    return store.stream().offset();
  }

  @Override
  public long writtenOffset() {
    return lifeCycle.crashSafeOffset();
  }

  @Override
  public boolean isFailing() {
    return lifeCycle.isFailing();
  }

  @Override
  public boolean repliesPaceWriters() {
    return settings.writesBeforeReply()
        && !AofSettings.repliesAwaitFsync(settings)
        && !commit.isSynchronous()
        && !lifeCycle.isHeldUpByBase();
  }

  @Override
  public boolean hasRoom() {
    return store.stream().hasRoom() && !snapshots.isCongested();
  }

  @Override
  public void awaitWrites(boolean awaited) {
    store.awaitWrites(awaited);
  }
}

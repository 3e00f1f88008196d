package dev.millrace.engine.persistence;

/**
 * How far the journal of a running server is behind its stream.
 *
 * <p>Owned by: executor thread.
 *
 * @param kept the AOF that the next start reads
 */
record JournalProgress(StreamStore store, KeptLog kept, LogKeeper keeper, Snapshots snapshots)
    implements DiskPressure.Progress {
  @Override
  public long appendedOffset() {
    return store.stream().offset();
  }

  @Override
  public long writtenOffset() {
    // While the disk is full or the journal has failed, writes are refused, which beats waiting.
    return keeper.isFailing() ? Long.MAX_VALUE : crashSafeOffset();
  }

  /**
   * The written offset of the AOF; the largest offset while there is none that a start would read.
   */
  long crashSafeOffset() {
    return kept.durableOffset() < 0 ? Long.MAX_VALUE : store.log().require().writtenOffset();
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

package dev.millrace.engine.following.sync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.base.PartialBase;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.aof.resync.BaseTrailer;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.persistence.files.ChannelCopy;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Stores the RDB of a full sync in a {@link PartialBase}, so that the transfer can resume after a
 * disconnect. The same file becomes the base snapshot of the next AOF.
 *
 * <p>Owned by: the master link thread.
 */
final class ResumableFullSyncLog implements FullSyncStore {
  private final @Nullable SegmentedLog log;
  private final PartialBase partial;
  private final BasePart start;
  private final BaseTrailer trailer;
  private final MasterLink link;
  private final Runnable onClose;
  private @Nullable BaseDraft draft;

  /**
   * Creates a store that appends to a partial snapshot borrowed from {@link PartialBaseKeeper}.
   *
   * @param log the AOF whose directory contains the file; null if there is no AOF
   * @param onClose called once, when this store is closed
   */
  ResumableFullSyncLog(
      @Nullable SegmentedLog log,
      PartialBase partial,
      BaseTrailer trailer,
      MasterLink link,
      Runnable onClose) {
    this.log = log;
    this.partial = partial;
    this.start = partial.part();
    this.trailer = trailer;
    this.link = link;
    this.onClose = onClose;
  }

  @Override
  public @Nullable SegmentedLog oldLog() {
    return log;
  }

  @Override
  public boolean isResumed() {
    return start.isResumed();
  }

  @Override
  public boolean canBeResumed() {
    return partial.isOpen();
  }

  @Override
  public WritableByteChannel draft() {
    return partial;
  }

  @Override
  public long store(ReadableByteChannel rdb) throws IOException {
    ChannelCopy.drain(rdb, partial);
    if (isResumed()) {
      // The file was received in several parts, so read it back to verify its length and checksum.
      // An uninterrupted transfer is verified as it arrives.
      partial.expect(trailer.whole());
      partial.verify(() -> FullSync.requireCurrentLink(!link.isClosed()));
    }
    return trailer.whole().bytes();
  }

  @Override
  public ReadableByteChannel stored() {
    return partial.content();
  }

  @Override
  public void reject() {
    partial.discard();
  }

  @Override
  public void fsync() throws IOException {
    if (log == null) {
      partial.discard();
      return;
    }
    partial.expect(trailer.whole());
    draft = partial.toRestartBase(log.drafts());
    draft.fsync();
  }

  @Override
  public @Nullable BaseDraft base() {
    return draft;
  }

  @Override
  public void replaceOldLog(ReplicationHistory history) throws IOException {
    if (log != null) {
      log.restart(Objects.requireNonNull(draft), history);
    }
  }

  @Override
  public void close() throws IOException {
    try {
      if (draft != null) {
        draft.close();
      }
    } finally {
      onClose.run();
    }
  }
}

package dev.millrace.engine.following;

import dev.millrace.aof.BaseDraft;
import dev.millrace.aof.PartialBase;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.persistence.ChannelCopy;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a master's base in a {@link PartialBase}, which the next connection continues if this one
 * breaks. The same file becomes the base of the next AOF.
 *
 * <p>Owned by: the link's thread.
 */
final class ResumableCopyLog implements CopyStore {
  private final @Nullable SegmentedLog log;
  private final PartialBase partial;
  private final BasePart start;
  private final MasterLink link;
  private final Runnable giveBack;
  private @Nullable BaseDraft draft;

  /**
   * Continues a borrowed partial base.
   *
   * @param log the AOF in whose directory it is; null if there is none
   * @param giveBack called once, when this is closed
   */
  ResumableCopyLog(
      @Nullable SegmentedLog log, PartialBase partial, MasterLink link, Runnable giveBack) {
    this.log = log;
    this.partial = partial;
    this.start = partial.part();
    this.link = link;
    this.giveBack = giveBack;
  }

  @Override
  public @Nullable SegmentedLog former() {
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
      // A transfer from byte 0 has been verified as it arrived.
      partial.verify(() -> FullSync.require(!link.isClosed()));
    }
    return start.base().bytes();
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
  public void force() throws IOException {
    if (log == null) {
      partial.discard();
      return;
    }
    draft = partial.toRestartBase(log);
    draft.force();
  }

  @Override
  public void replaceFormer(ReplicationHistory history) throws IOException {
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
      giveBack.run();
    }
  }
}

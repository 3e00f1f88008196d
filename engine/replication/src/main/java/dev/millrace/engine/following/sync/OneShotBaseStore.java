package dev.millrace.engine.following.sync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.files.ScratchFile;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.persistence.files.ChannelCopy;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores the RDB of a non-resumable full sync. The RDB is written as the base snapshot of a new
 * AOF, which then replaces the current AOF. If the server has no AOF, an unlinked temporary file
 * buffers the RDB instead. An incomplete RDB is deleted when the connection closes.
 *
 * <p>Owned by: the master link thread.
 */
final class OneShotBaseStore implements FullSyncStore {

  private final @Nullable SegmentedLog log;
  private final @Nullable BaseDraft draft;
  private final Supplier<@Nullable Path> directory;
  private @Nullable FileChannel scratch;

  /**
   * Creates the store. If there is an AOF, opens a temporary file for its next base snapshot.
   *
   * @param offset the replication offset of the dataset
   * @param directory where the RDB is buffered if there is no AOF; null for memory
   */
  OneShotBaseStore(@Nullable SegmentedLog log, long offset, Supplier<@Nullable Path> directory)
      throws IOException {
    this.log = log;
    this.draft = log == null ? null : log.drafts().newRestartBase(offset);
    this.directory = directory;
  }

  @Override
  public @Nullable SegmentedLog oldLog() {
    return log;
  }

  @Override
  public boolean isResumed() {
    return false;
  }

  @Override
  public boolean canBeResumed() {
    return false;
  }

  @Override
  public @Nullable WritableByteChannel draft() {
    return draft;
  }

  @Override
  public long store(ReadableByteChannel rdb) throws IOException {
    if (draft != null) {
      ChannelCopy.drain(rdb, draft);
      return draft.bytesWritten();
    }
    FileChannel file = ScratchFile.open(directory.get());
    scratch = file;
    ChannelCopy.drain(rdb, file);
    return file.size();
  }

  @Override
  public ReadableByteChannel stored() throws IOException {
    return draft != null
        ? FileChannel.open(draft.path(), StandardOpenOption.READ)
        : Objects.requireNonNull(scratch).position(0);
  }

  @Override
  public void reject() {
    // Nothing to do: close() deletes the file anyway.
  }

  @Override
  public void fsync() throws IOException {
    if (draft != null) {
      draft.fsync();
    }
  }

  @Override
  public @Nullable BaseDraft base() {
    return draft;
  }

  @Override
  public void replaceOldLog(ReplicationHistory history) throws IOException {
    if (log != null && draft != null) {
      log.restart(draft, history);
    }
  }

  @Override
  public void close() throws IOException {
    if (draft != null) {
      draft.close();
    } else if (scratch != null) {
      scratch.close();
    }
  }
}

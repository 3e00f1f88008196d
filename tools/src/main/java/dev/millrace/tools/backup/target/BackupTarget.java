package dev.millrace.tools.backup.target;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.aof.Timeline;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The storage for the backup of one server or shard: a {@link BackupDirectory} or a bucket. {@code
 * ShardBackup} decides what to store, and {@link Pruning} decides what to delete.
 *
 * <p>Owned by: one thread.
 */
public interface BackupTarget extends AutoCloseable {
  /** Acquires exclusive write access. Must be called first. */
  void acquire() throws IOException;

  /** Waits until all committed data is stored and visible through {@link #branches}. */
  default void flush() throws IOException {}

  /**
   * Throws if this target has failed permanently, for example because another writer has taken
   * over.
   */
  default void requireUsable() throws IOException {}

  /** Returns the local directory that this target writes to. */
  Path localDirectory();

  /** Returns the stored backup histories, oldest first. May be called from any thread. */
  List<? extends Branch> branches() throws IOException;

  /**
   * Whether a writer can append directly to the given backup history, which must be the newest one.
   */
  boolean isContinuable(Branch branch);

  /**
   * Returns the partial base snapshot kept from an interrupted transfer, or null. Do not call while
   * a snapshot is being stored.
   */
  @Nullable BasePart heldPart();

  /** Discards the partially received base snapshot. */
  void dropHeldPart();

  /**
   * Starts a new backup history with the dataset as its first base snapshot.
   *
   * @param ownFrom the offset at which the new history diverges from the previous one; see {@link
   *     Branch#divergenceOffset}
   */
  void begin(ReplicationId id, long offset, long ownFrom, NewBase.Dataset dataset)
      throws IOException;

  /**
   * Starts a new backup history after the master has diverged from the backup. The new history
   * shares the old one's data up to the divergence point.
   */
  void fork(RestorePoint divergence, ReplicationId id) throws IOException;

  /**
   * Opens a writer that appends to the newest backup history.
   *
   * @param id the replication ID of the data that will be appended
   */
  BranchWriter append(ReplicationId id) throws IOException;

  /**
   * Deletes the old data that {@link Pruning} selects. In a bucket, the deletion waits until the
   * pending uploads are done.
   */
  void prune(RetentionOptions limits) throws IOException;

  /**
   * Returns the time up to which the stored backup is complete, or 0 if unknown. May be called from
   * any thread.
   */
  default long completeUntilMillis() throws IOException {
    for (Branch branch : branches().reversed()) {
      TimeMark last = branch.times().lastUpTo(branch.end());
      if (last != null) {
        return last.millis();
      }
    }
    return 0;
  }

  /** Stores any pending data and releases write access. */
  @Override
  void close() throws IOException;

  /**
   * Returns the backup's last timestamp at or before this offset. The caller fetches only later
   * timestamps from the master.
   *
   * <p>A new {@link Branch} has no timestamps yet, so this returns the end time of the previous
   * branch instead. The master's older timestamps must not be used, because it may have restarted
   * from an old copy of its data.
   *
   * @param continued whether the replication stream continues the newest branch
   */
  default TimeMark lastKnown(long offset, boolean continued) throws IOException {
    List<? extends Branch> branches = branches();
    TimeMark own = continued ? branches.getLast().times().lastUpTo(offset) : null;
    return own != null
        ? own
        : new TimeMark(offset, Timeline.latestMillis(branches), TimeMark.Origin.MASTER);
  }
}

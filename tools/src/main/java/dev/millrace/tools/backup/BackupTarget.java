package dev.millrace.tools.backup;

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
 * The storage for the backup of one server or shard: a {@link BackupDirectory} or a bucket. The
 * policy is in {@link ShardBackup} and {@link Pruning}.
 *
 * <p>Owned by: one thread.
 */
interface BackupTarget extends AutoCloseable {
  /** Acquires exclusive write access. Must be called first. */
  void acquire() throws IOException;

  /** Waits until all that was committed is stored, so that {@link #branches} shows it. */
  default void flush() throws IOException {}

  /** Throws if retrying cannot help, as when another writer has taken over. */
  default void requireUsable() throws IOException {}

  /** The local directory that it writes to. */
  Path localDirectory();

  /** The stored branches, oldest first. Any thread. */
  List<? extends Branch> branches() throws IOException;

  /** Whether a writer can append to the newest branch as it is. */
  boolean isContinuable(Branch branch);

  /**
   * The partial base kept from a broken transfer, or null. Do not call while a base is being
   * stored.
   */
  @Nullable BasePart heldPart();

  /** Discards the partial base. */
  void dropHeldPart();

  /** Begins a branch with a dataset. See {@link Branch#ownFrom}. */
  void begin(ReplicationId id, long offset, long ownFrom, NewBase.Dataset dataset)
      throws IOException;

  /** Starts a new branch from the newest one's data up to the divergence point. */
  void fork(RestorePoint divergence, ReplicationId id) throws IOException;

  /** Opens the newest branch for appending a stream with this replication ID. */
  BranchWriter append(ReplicationId id) throws IOException;

  /** Applies {@link Pruning}, now or after the uploads that are waiting. */
  void prune(RetentionOptions limits) throws IOException;

  /** The time up to which the stored backup is complete; 0 if that is not known. Any thread. */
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
   * The last known time mark for a stream that starts at this offset; only later marks are fetched.
   * A new branch ignores idle time before the previous branch's end, because the master may have
   * restarted from an older copy of its data.
   *
   * @param continued whether the stream continues the newest branch
   */
  default TimeMark lastKnown(long offset, boolean continued) throws IOException {
    List<? extends Branch> branches = branches();
    TimeMark own = continued ? branches.getLast().times().lastUpTo(offset) : null;
    return own != null
        ? own
        : new TimeMark(offset, Timeline.latestMillis(branches), TimeMark.Origin.MASTER);
  }
}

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
 * Where the backup of one server or shard is written: a {@link BackupDirectory} or a bucket. It
 * stores what it is told to; {@link ShardBackup} and {@link Pruning} decide.
 *
 * <p>Owned by: one thread.
 */
interface BackupTarget extends AutoCloseable {
  /** Becomes the only writer, before any other call. */
  void acquire() throws IOException;

  /** Waits until all that was committed is stored, so that {@link #branches} shows it. */
  default void flush() throws IOException {}

  /** Throws if retrying cannot help, as when another writer has taken over. */
  default void requireUsable() throws IOException {}

  /** The local directory that it writes to. */
  Path localDirectory();

  /** What is stored, oldest first. Any thread. */
  List<? extends Branch> branches() throws IOException;

  /** Whether a writer can append to the newest branch as it is. */
  boolean isContinuable(Branch branch);

  /** What it has kept of a base whose transfer broke, or null. Not while a base is being stored. */
  @Nullable BasePart heldPart();

  /** Discards that part. */
  void dropHeldPart();

  /** Begins a branch with a dataset. See {@link Branch#ownFrom}. */
  void begin(ReplicationId id, long offset, long ownFrom, NewBase.Dataset dataset)
      throws IOException;

  /** Begins a branch with what the newest one holds up to the divergence point. */
  void fork(RestorePoint divergence, ReplicationId id) throws IOException;

  /** Continues the newest branch at its end, with a stream that goes under this ID. */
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

  /** Stores what is left, and lets the next writer in. */
  @Override
  void close() throws IOException;

  /**
   * The mark after which the master's marks are wanted, for a stream that starts at an offset. A
   * new branch takes no idle time from before the end of the previous one, because the master may
   * have restarted from an older copy of its data.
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

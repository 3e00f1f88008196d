package dev.millrace.tools.backup.target;

import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.ShardList;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/**
 * The directory or bucket to which {@code millrace backup} writes. {@code toString} returns the
 * path or URL.
 *
 * <p>Owned by: the thread that supervises the shards.
 */
public interface Destination extends Closeable {
  /**
   * What to do if another process is writing to the bucket. A directory destination always behaves
   * as {@code FAIL}.
   */
  enum Contention {
    FAIL,
    STAND_BY,
    TAKE_OVER
  }

  /**
   * Decides what to do if another process is already writing the backup (see {@link Contention}).
   * Throws if this process is not allowed to write the backup at all.
   */
  @FunctionalInterface
  interface Admission {
    Contention decide() throws IOException;
  }

  /**
   * Acquires exclusive write access. If another process is writing the backup, the callback decides
   * what to do. While this process waits as a standby, the callback is asked again periodically.
   */
  void acquire(Admission admission) throws IOException, InterruptedException;

  /** Returns a view of the stored backup. The caller must not close the view. */
  Location stored();

  /**
   * Writes or replaces a small file in a shard's directory. An empty {@code shard} means the
   * backup's root directory.
   */
  void save(String shard, String name, String text) throws IOException;

  /** Returns the shards of a cluster backup, or an empty list for any other backup. */
  List<ShardList.Shard> shards() throws IOException;

  void saveShards(List<ShardList.Shard> shards) throws IOException;

  /** Returns the storage for one shard's backup. Outside a cluster, the shard name is empty. */
  BackupTarget target(String shard, Consumer<String> report);

  /** Throws if another process has taken over. */
  default void requireOwned() throws IOException {}
}

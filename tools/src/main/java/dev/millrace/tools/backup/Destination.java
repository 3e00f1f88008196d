package dev.millrace.tools.backup;

import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.ShardList;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/**
 * The directory or bucket that {@code millrace backup} was given. Its {@code toString} is its
 * address.
 *
 * <p>Owned by: the thread that supervises the shards.
 */
interface Destination extends Closeable {
  /** What to do if another process is writing to a bucket. In a directory, that always fails. */
  enum Contention {
    FAIL,
    STAND_BY,
    TAKE_OVER
  }

  /** Decides on the {@link Contention}, or throws if this process must not write at all. */
  @FunctionalInterface
  interface Admission {
    Contention decide() throws IOException;
  }

  /** Becomes the only writer. A standby repeats the admission from time to time. */
  void acquire(Admission admission) throws IOException, InterruptedException;

  /** A view of what is stored now, which the caller does not close. */
  Location stored();

  /** Replaces a small file or object of a shard, or at the root if {@code shard} is empty. */
  void save(String shard, String name, String text) throws IOException;

  /** The shards; none unless it is the backup of a cluster. */
  List<ShardList.Shard> shards() throws IOException;

  void saveShards(List<ShardList.Shard> shards) throws IOException;

  /** The target of a shard, whose name is empty outside a cluster. */
  BackupTarget target(String shard, Consumer<String> report);

  /** Throws if another process has taken over. */
  default void requireOwned() throws IOException {}
}

package dev.millrace.tools.aof;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Where a backup or an AOF is read from: a directory, or a prefix in a bucket. */
public interface Location extends Closeable {
  /** The last element of its path. */
  String name();

  /** Its path or URL, for messages. */
  String address();

  /** Reads a small file or object at its root; null if it does not exist. */
  @Nullable String text(String name) throws IOException;

  /** The location of a cluster's shard. It is closed with this one. */
  Location resolve(String shard);

  /** Whether anything is stored there. */
  boolean exists() throws IOException;

  /** Whether a dataset of one server or shard is stored there. */
  boolean holdsDataset() throws IOException;

  /** The shards; none unless it is the backup of a cluster. */
  List<ShardList.Shard> shards() throws IOException;

  /** Whether it holds a dataset, or has begun to hold a cluster's. */
  default boolean holdsBackup() throws IOException {
    return !shards().isEmpty() || holdsDataset();
  }

  /** The timeline of the single server or shard stored here; throws if there is none. */
  Timeline timeline() throws IOException;

  /** The stored size in bytes. */
  long bytes() throws IOException;

  /** One timeline per shard for a cluster backup, otherwise the single timeline. */
  default List<Timeline> timelines() throws IOException {
    List<Timeline> all = new ArrayList<>();
    for (ShardList.Shard shard : shards()) {
      Location location = resolve(shard.name());
      if (!shard.isGone() || location.holdsDataset()) {
        all.add(location.timeline());
      }
    }
    return all.isEmpty() ? List.of(timeline()) : all;
  }

  @Override
  default void close() throws IOException {}
}

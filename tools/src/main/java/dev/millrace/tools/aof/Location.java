package dev.millrace.tools.aof;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Where a backup or an AOF is read from: a directory, or a prefix in a bucket. */
public interface Location extends Closeable {
  /** The last element of this location's path. */
  String name();

  /** This location's path or URL, for messages. */
  String address();

  /** Reads a small file or object directly under this location; null if it does not exist. */
  @Nullable String text(String name) throws IOException;

  /**
   * Returns the location of one shard of a cluster backup. The shard's location is closed together
   * with the cluster's.
   */
  Location resolve(String shard);

  /** Whether anything is stored at this location. */
  boolean exists() throws IOException;

  /** Whether this location holds the dataset of a single server or shard. */
  boolean holdsDataset() throws IOException;

  /** The shards of a cluster backup; empty for any other location. */
  List<ShardList.Shard> shards() throws IOException;

  /**
   * Whether this location holds a backup. A cluster backup counts as soon as it has a shard list,
   * even if it has no data yet.
   */
  default boolean holdsBackup() throws IOException {
    return !shards().isEmpty() || holdsDataset();
  }

  /**
   * Returns the {@link Timeline} of the server or shard that is stored at this location. Throws if
   * none is stored.
   */
  Timeline timeline() throws IOException;

  /** How far a backup here may be behind the present, and still be taken for running. */
  default Duration lagMax() {
    return Duration.ofSeconds(10);
  }

  /** Makes later calls see what has been stored meanwhile. */
  default void refresh() {}

  /** Returns the {@link Timeline} of one of this cluster's shards. Throws if none is stored. */
  default Timeline timelineOf(ShardList.Shard shard) throws IOException {
    Location own = resolve(shard.name());
    if (!own.holdsDataset()) {
      throw new IOException(
          "keys are missing: %s has owned or imported slots%s, but %s has no complete base yet"
              .formatted(
                  shard.name(),
                  shard.absentUntil() == 0 ? "" : " since " + Moment.of(shard.absentUntil()),
                  own.address()));
    }
    return own.timeline();
  }

  /** The stored size in bytes. */
  long bytes() throws IOException;

  /** One timeline per shard for a cluster backup, otherwise the single timeline. */
  default List<Timeline> timelines() throws IOException {
    List<Timeline> all = new ArrayList<>();
    for (ShardList.Shard shard : shards()) {
      if (!shard.isGone() || resolve(shard.name()).holdsDataset()) {
        all.add(timelineOf(shard));
      }
    }
    return all.isEmpty() ? List.of(timeline()) : all;
  }

  @Override
  default void close() throws IOException {}
}

package dev.millrace.tools.aof;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.millrace.tools.bucket.Bucket;
import dev.millrace.tools.bucket.Contents;
import dev.millrace.tools.bucket.Downloads;
import dev.millrace.tools.store.ObjectStore;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A backup in a bucket. It reads each shard's catalog and listing once.
 *
 * <p>Owned by: one thread.
 */
public final class BucketLocation implements Location {
  private final Bucket bucket;
  private final Downloads downloads;
  private final String branch;
  private final Map<String, BucketLocation> resolved = new HashMap<>();
  private @Nullable List<ShardList.Shard> shards;
  private @Nullable Contents contents;

  /**
   * Takes ownership of the bucket's store and the downloads, which {@link #close} closes.
   *
   * @param branch the {@link Branch#identity} of the only history to read; empty for all
   */
  public BucketLocation(Bucket bucket, Downloads downloads, String branch) {
    this.bucket = bucket;
    this.downloads = downloads;
    this.branch = branch;
  }

  static String nameOf(Bucket bucket) {
    return bucket.toString().replaceAll(".*/", "");
  }

  @Override
  public String name() {
    return nameOf(bucket);
  }

  @Override
  public String address() {
    return bucket.toString();
  }

  @Override
  public @Nullable String text(String name) throws IOException {
    ObjectStore.Content found = bucket.find(name);
    return found == null ? null : new String(found.bytes(), UTF_8);
  }

  @Override
  public Location resolve(String shard) {
    return resolved.computeIfAbsent(
        shard, _ -> new BucketLocation(bucket.resolve(shard), downloads, branch));
  }

  @Override
  public Duration lagMax() {
    return Duration.ofMinutes(1);
  }

  @Override
  public void refresh() {
    shards = null;
    contents = null;
    resolved.clear();
  }

  private Contents contents() throws IOException {
    if (contents == null) {
      contents = Contents.read(bucket);
    }
    return contents;
  }

  @Override
  public boolean exists() throws IOException {
    return !contents().catalog().branches().isEmpty();
  }

  @Override
  public boolean holdsDataset() throws IOException {
    return exists();
  }

  @Override
  public List<ShardList.Shard> shards() throws IOException {
    if (shards == null) {
      ObjectStore.Content list = bucket.find(ShardList.FILE);
      shards =
          list == null
              ? List.of()
              : ShardList.parse(list.bytes(), bucket.addressOf(ShardList.FILE));
    }
    return shards;
  }

  @Override
  public Timeline timeline() throws IOException {
    if (!exists()) {
      throw new IOException(
          bucket
              + (contents().version() != null
                  ? " has no complete base yet"
                  : shards().isEmpty()
                      ? " contains no backup"
                      : " is the backup of a cluster; name one of its shards: "
                          + shards().stream().map(ShardList.Shard::name).toList()));
    }
    List<Branch> branches =
        BucketBranch.allOf(contents(), downloads).stream()
            .filter(each -> branch.isEmpty() || branch.equals(Long.toString(each.identity())))
            .toList();
    if (branches.isEmpty()) {
      throw new IOException(bucket + " has no branch " + branch);
    }
    return new Timeline(name(), branches);
  }

  @Override
  public long bytes() throws IOException {
    if (shards().isEmpty()) {
      return contents().objects().values().stream().mapToLong(Long::longValue).sum();
    }
    long bytes = 0;
    for (ShardList.Shard shard : shards()) {
      bytes += resolve(shard.name()).bytes();
    }
    return bytes;
  }

  @Override
  public void close() throws IOException {
    try (downloads) {
      bucket.store().close();
    }
  }
}

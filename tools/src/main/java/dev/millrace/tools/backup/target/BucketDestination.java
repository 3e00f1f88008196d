package dev.millrace.tools.backup.target;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.tools.aof.BucketLocation;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.ShardList;
import dev.millrace.tools.bucket.Bucket;
import dev.millrace.tools.bucket.Downloads;
import dev.millrace.tools.bucket.FatalBackupException;
import dev.millrace.tools.bucket.Lease;
import dev.millrace.tools.store.ObjectStore;
import dev.millrace.tools.store.StoreException;
import java.io.IOException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A backup destination under a key prefix in a bucket. This process holds the prefix's {@link
 * Lease} and renews it on a background thread.
 *
 * <p>Owned by: the thread that supervises the shards.
 */
final class BucketDestination implements Destination {
  private static final Duration PERIOD_MAX = Duration.ofSeconds(10);
  private static final int ATTEMPTS_PER_ADMISSION = 12;

  private record StoredShards(List<ShardList.Shard> list, @Nullable String version) {}

  private final Bucket bucket;
  private final BucketSettings settings;
  private final Consumer<String> report;
  private final Duration period;
  private final Lease lease;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread renewer = Thread.ofPlatform().name("backup-lease").unstarted(this::renew);
  private @Nullable StoredShards shards;
  private volatile String replaced = "";

  /**
   * Creates the destination, which takes ownership of the bucket's store and closes it in {@link
   * #close}.
   */
  BucketDestination(Bucket bucket, BucketSettings settings, Consumer<String> report) {
    this.bucket = bucket;
    this.settings = settings;
    this.report = report;
    period = Duration.ofMillis(Math.min(settings.uploadEvery().toMillis(), PERIOD_MAX.toMillis()));
    String holder = HexFormat.of().toHexDigits(settings.random().nextLong());
    lease = new Lease(bucket, holder, period.multipliedBy(5), settings.clock());
  }

  @Override
  public void acquire(Admission admission) throws IOException, InterruptedException {
    Trouble waiting = new Trouble(report);
    Contention contention = admission.decide();
    boolean standBy = contention != Contention.FAIL;
    for (long attempt = 1; ; attempt++) {
      if (attempt % ATTEMPTS_PER_ADMISSION == 0) {
        requireStillAdmitted(admission, waiting);
      }
      try {
        Lease.Outcome outcome = lease.tryAcquire();
        if (outcome == Lease.Outcome.ACQUIRED
            || (contention == Contention.TAKE_OVER && lease.seize())) {
          break;
        }
        if (outcome == Lease.Outcome.RENEWED && !standBy) {
          throw new IOException("another `millrace backup` is writing to " + bucket);
        }
        waiting.report("waiting until the previous writer of " + bucket + " has stopped");
      } catch (StoreException e) {
        if (!standBy || e.kind() != StoreException.Kind.UNAVAILABLE) {
          throw e;
        }
        waiting.report("cannot check the lease, retrying: " + e.getMessage());
      }
      Thread.sleep(period.dividedBy(2));
    }
    renewer.start();
  }

  private static void requireStillAdmitted(Admission admission, Trouble waiting)
      throws FatalBackupException {
    try {
      var _ = admission.decide();
    } catch (FatalBackupException refused) {
      throw refused;
    } catch (IOException e) {
      waiting.report("cannot check whose backup this is, retrying: " + FileErrors.of(e));
    }
  }

  private void renew() {
    Trouble trouble = new Trouble(report);
    try {
      while (!closed.await(2 * period.toMillis(), TimeUnit.MILLISECONDS)) {
        try {
          lease.renew();
          trouble.end();
        } catch (FatalBackupException e) {
          replaced = String.valueOf(e.getMessage());
          return;
        } catch (IOException e) {
          trouble.report("cannot renew the lease: " + FileErrors.of(e));
        }
      }
      lease.release();
    } catch (IOException e) {
      report.accept("cannot release the lease, so the next writer waits: " + FileErrors.of(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void requireOwned() throws IOException {
    if (!replaced.isEmpty()) {
      throw new FatalBackupException(replaced);
    }
  }

  @Override
  public Location stored() {
    return new BucketLocation(
        bucket, new Downloads(Downloads.Mode.LATEST, settings.workDirectory(), report), "");
  }

  @Override
  public void save(String shard, String name, String text) throws IOException {
    bucket
        .store()
        .put(
            bucket.resolve(shard).prefix() + name,
            text.getBytes(UTF_8),
            ObjectStore.Condition.NONE);
  }

  @Override
  public List<ShardList.Shard> shards() throws IOException {
    return storedShards().list;
  }

  private StoredShards storedShards() throws IOException {
    if (shards == null) {
      ObjectStore.Content found = bucket.find(ShardList.FILE);
      shards =
          found == null
              ? new StoredShards(List.of(), null)
              : new StoredShards(
                  ShardList.parse(found.bytes(), bucket.addressOf(ShardList.FILE)),
                  found.version());
    }
    return shards;
  }

  @Override
  public void saveShards(List<ShardList.Shard> list) throws IOException {
    String before = storedShards().version;
    // Clear the cached list first. If the write below fails, the next call then reads the list from
    // the bucket again.
    shards = null;
    String version = bucket.replace(ShardList.FILE, before, ShardList.encode(list));
    if (version == null) {
      throw new IOException(bucket.addressOf(ShardList.FILE) + " was changed by another writer");
    }
    shards = new StoredShards(List.copyOf(list), version);
  }

  @Override
  public BackupTarget target(String shard, Consumer<String> shardReport) {
    return new BucketTarget(
        bucket.resolve(shard),
        settings,
        task -> Thread.ofPlatform().name("backup-upload").daemon().start(task),
        shardReport);
  }

  @Override
  public void close() {
    closed.countDown();
    try {
      renewer.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    bucket.store().close();
  }

  @Override
  public String toString() {
    return bucket.toString();
  }
}

package dev.millrace.tools.backup.target;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.BucketBranch;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.bucket.BaseUpload;
import dev.millrace.tools.bucket.Bucket;
import dev.millrace.tools.bucket.CatalogWriter;
import dev.millrace.tools.bucket.Downloads;
import dev.millrace.tools.bucket.FatalBackupException;
import dev.millrace.tools.bucket.StoredBranch;
import dev.millrace.tools.bucket.StoredFile;
import dev.millrace.tools.bucket.Sweeper;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The backup of one server or shard in a bucket. Every change goes through the {@link UploadQueue},
 * which an uploader thread drains. A slow object store therefore does not delay reading the
 * replication stream and its timestamps.
 *
 * <p>Owned by: one thread. The catalog is owned by the thread that drains the queue.
 */
public final class BucketTarget implements BackupTarget {
  private static final long OWNER_CHECK_MILLIS = 60_000;
  private static final long IDLE_MILLIS = 100;
  private static final long RETRY_MILLIS = 1000;

  private final BucketSettings settings;
  private final InstantSource clock;
  private final Executor uploader;
  private final Consumer<String> report;
  private final CatalogWriter catalog;
  private final Sweeper sweeper;
  private final Downloads downloads;
  private final Spool spool;
  private final UploadQueue queue = new UploadQueue();
  private final PartialUpload partial = new PartialUpload(this::discard);
  private final AtomicBoolean pruneWaiting = new AtomicBoolean();
  private final CountDownLatch closed = new CountDownLatch(1);
  private long ownerCheckedMillis;
  private int bases;

  /**
   * Creates the target.
   *
   * @param uploader runs the upload loop, a single task that calls {@link #work} until the target
   *     is closed
   */
  public BucketTarget(
      Bucket bucket, BucketSettings settings, Executor uploader, Consumer<String> report) {
    this.settings = settings;
    this.clock = settings.clock();
    this.uploader = uploader;
    this.report = report;
    catalog = new CatalogWriter(bucket, clock, settings.random());
    sweeper = new Sweeper(catalog, settings.deleteAfter(), clock, report);
    downloads = new Downloads(Downloads.Mode.LATEST, settings.workDirectory(), report);
    spool = new Spool(settings.workDirectory());
    ownerCheckedMillis = clock.millis();
  }

  @Override
  public void acquire() throws IOException {
    // Test the work directory now, so that an error shows before the master takes a snapshot.
    spool.release(spool.create());
    queue.add(
        () -> {
          String missing = catalog.takeOver().missingTail();
          if (!missing.isEmpty()) {
            report.accept(missing + ", so the backup continues from the offset before it");
          }
        },
        0);
    uploader.execute(this::upload);
  }

  private void upload() {
    Trouble trouble = new Trouble(report);
    try {
      for (long pause = 0; !closed.await(pause, TimeUnit.MILLISECONDS); ) {
        try {
          boolean worked = work();
          if (worked && trouble.end()) {
            report.accept("the bucket can be reached again");
          }
          pause = worked ? 0 : IDLE_MILLIS;
        } catch (FatalBackupException reportedByTheOwner) {
          return;
        } catch (IOException e) {
          trouble.report("cannot write to the bucket, retrying: " + FileErrors.of(e));
          pause = RETRY_MILLIS;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Runs the next upload or maintenance step; returns false if there was none. May be called from
   * any thread.
   */
  public boolean work() throws IOException {
    return queue.step(() -> checkOwner() || sweeper.step());
  }

  /**
   * Checks periodically that no other writer has taken over the backup. A separate check is needed
   * because incremental uploads are unconditional PUTs, which succeed even after a takeover.
   */
  private boolean checkOwner() throws IOException {
    if (Math.abs(clock.millis() - ownerCheckedMillis) < OWNER_CHECK_MILLIS) {
      return false;
    }
    catalog.requireOwned();
    ownerCheckedMillis = clock.millis();
    return true;
  }

  @Override
  public Path localDirectory() {
    return settings.workDirectory();
  }

  @Override
  public void flush() throws IOException {
    queue.shrinkTo(0);
  }

  @Override
  public void requireUsable() throws IOException {
    queue.requireUsable();
  }

  @Override
  public List<Branch> branches() {
    return BucketBranch.allOf(catalog.contents(), downloads);
  }

  @Override
  public boolean isContinuable(Branch branch) {
    return branch.problems().isEmpty();
  }

  @Override
  public void begin(ReplicationId id, long offset, long ownFrom, NewBase.Dataset dataset)
      throws IOException {
    try (NewBase base =
        newBase(
            offset,
            file -> {
              long identity = catalog.contents().catalog().nextIdentity(clock.millis());
              addBranch(StoredBranch.of(identity, ownFrom, id, file));
              return true;
            })) {
      base.store(dataset);
      base.adopt();
    }
    flush();
  }

  @Override
  public void fork(RestorePoint divergence, ReplicationId id) throws IOException {
    long identity = catalog.contents().catalog().nextIdentity(clock.millis());
    long base = Objects.requireNonNull(divergence.base()).offset();
    addBranch(newest().fork(identity, base, divergence.offset(), id));
    flush();
  }

  private void addBranch(StoredBranch branch) {
    queue.add(() -> catalog.redirect(before -> before.withBranch(branch)), 0);
  }

  private StoredBranch newest() {
    return catalog.contents().catalog().branches().getLast();
  }

  @Override
  public BranchWriter append(ReplicationId id) throws IOException {
    flush();
    if (!newest().ids().lastEntry().getValue().equals(id)) {
      queue.add(() -> catalog.redirect(before -> before.withNewest(one -> one.withId(id))), 0);
    }
    return new BucketWriter(catalog, queue, spool, settings, newest().end(), this::newBase);
  }

  /**
   * Creates the upload of a base snapshot.
   *
   * @param adoption a callback that tries to add the uploaded file to the backup, and returns true
   *     on success
   */
  private NewBase newBase(long offset, Predicate<StoredFile> adoption) {
    TimeMark taken = new TimeMark(offset, clock.millis(), TimeMark.Origin.RECEIPT);
    int number = ++bases;
    Supplier<BaseUpload> fresh = () -> new BaseUpload(catalog.contents(), number, taken, report);
    return new NewBase() {
      // close() discards this upload. The field is null if the upload must be kept: when it is part
      // of the backup, or when it can be resumed later.
      private @Nullable BaseUpload own;

      @Override
      public long store(Dataset dataset) throws IOException {
        BasePart start = dataset.start();
        try (BaseUpload upload =
            start == null ? fresh.get() : partial.receive(dataset, start, fresh)) {
          own = upload;
          if (start == null) {
            partial.drop();
            dataset.writeTo(upload);
          }
          upload.finish();
          return upload.file().bytes();
        }
      }

      @Override
      public boolean adopt() {
        boolean adopted = adoption.test(Objects.requireNonNull(own).file());
        own = adopted ? null : own;
        return adopted;
      }

      @Override
      public void close() {
        if (own != null) {
          discard(own);
        }
      }
    };
  }

  private void discard(BaseUpload upload) {
    queue.add(() -> catalog.discard(upload), 0);
  }

  @Override
  public @Nullable BasePart heldPart() {
    return partial.heldPart();
  }

  @Override
  public void dropHeldPart() {
    partial.drop();
  }

  @Override
  public void prune(RetentionOptions limits) {
    if (limits.hasLimit() && !pruneWaiting.getAndSet(true)) {
      queue.add(
          () -> {
            Pruning.apply(new Prunable(), limits, clock.millis(), report);
            pruneWaiting.set(false);
          },
          0);
    }
  }

  private final class Prunable implements Pruning.Subject {
    @Override
    public List<Branch> branches() {
      return BucketTarget.this.branches();
    }

    @Override
    public long bytes() {
      return catalog.contents().usedBytes();
    }

    @Override
    public void dropOldestBranch() throws IOException {
      catalog.update(before -> before.withoutOldestBranch(clock.millis()));
    }

    @Override
    public void dropOldestBase() throws IOException {
      catalog.update(before -> before.withoutOldestBase(clock.millis()));
    }
  }

  /**
   * Finishes the pending uploads, and deletes the obsolete objects whose grace period is over. A
   * {@code --once} run has no other opportunity to delete them.
   */
  @Override
  public void close() throws IOException {
    closed.countDown();
    partial.drop();
    try (spool;
        downloads) {
      for (boolean more = true; more; ) {
        more = queue.step(sweeper::step);
      }
    }
  }
}

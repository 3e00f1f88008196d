package dev.millrace.tools.backup;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.backup.target.BackupDirectory;
import dev.millrace.tools.backup.target.BackupTarget;
import dev.millrace.tools.backup.target.BranchWriter;
import dev.millrace.tools.backup.target.BucketSettings;
import dev.millrace.tools.backup.target.BucketTarget;
import dev.millrace.tools.backup.target.NewBase;
import dev.millrace.tools.backup.target.RetentionOptions;
import dev.millrace.tools.bucket.Bucket;
import dev.millrace.tools.bucket.Transfers;
import dev.millrace.tools.store.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/**
 * A backup of a {@link ModelMaster} that the test advances step by step. It mimics {@link
 * ShardBackup}, but runs on the test's thread.
 */
final class SteppedBackup implements AutoCloseable {
  static final Duration UPLOAD_EVERY = Duration.ofSeconds(2);
  static final Duration GRACE = Duration.ofSeconds(5);
  static final long SPOOL_BYTES = 4 << 20;

  final List<String> reports = new ArrayList<>();
  final BackupTarget target;
  private final ModelMaster master;
  private @Nullable BranchWriter writer;
  private @Nullable ReplicationId followed;
  private TimeMark known = new TimeMark(0, 0, TimeMark.Origin.MASTER);

  SteppedBackup(ModelMaster master, ObjectStore store, Path work, long seed) throws IOException {
    this.master = master;
    BucketSettings settings =
        new BucketSettings(
            UPLOAD_EVERY, GRACE, work, SPOOL_BYTES, master, new SplittableRandom(seed));
    target = new BucketTarget(bucketOf(store), settings, _ -> {}, reports::add);
    target.acquire();
  }

  SteppedBackup(ModelMaster master, Path directory) throws IOException {
    this.master = master;
    target = new BackupDirectory(directory, master, reports::add);
    target.acquire();
  }

  static Bucket bucketOf(ObjectStore store) {
    return new Bucket(store, new Transfers(Runnable::run));
  }

  /** Receives the master's new writes and runs any uploads that are due. */
  void step() throws IOException {
    receive();
    upload();
  }

  BranchWriter receive() throws IOException {
    target.requireUsable();
    if (writer == null || !master.id().equals(followed)) {
      disconnect();
      writer = connect();
    }
    byte[] bytes = master.streamFrom(writer.received());
    writer.append(bytes, bytes.length);
    List<TimeMark> marks = master.marksAfter(known);
    writer.commit(marks);
    known = marks.isEmpty() ? known : marks.getLast();
    writer.rollIfOld();
    return writer;
  }

  void upload() throws IOException {
    for (boolean more = true; more; ) {
      more = target instanceof BucketTarget bucket && bucket.work();
    }
  }

  private BranchWriter connect() throws IOException {
    target.flush();
    List<? extends Branch> branches = target.branches();
    Resumption resumption =
        branches.isEmpty()
            ? null
            : Resumption.of(target, branches.getLast(), master.history(), reports::add);
    if (resumption == null || !master.canPartialResync(resumption.id(), resumption.offset())) {
      known = target.lastKnown(master.offset(), false);
      target.begin(master.id(), master.offset(), 0, out -> out.write(master.dataset()));
    } else if (resumption.divergence() != null) {
      known = target.lastKnown(resumption.offset(), false);
      target.fork(resumption.divergence(), master.id());
    } else {
      known = target.lastKnown(resumption.offset(), true);
    }
    BranchWriter opened = target.append(master.id());
    followed = master.id();
    return opened;
  }

  /** Takes a new base snapshot if there were writes since the previous one. */
  void takeBase() throws IOException {
    BranchWriter open = receive();
    target.flush();
    long offset = master.offset();
    if (offset > target.branches().getLast().bases().getLast().offset() && open.rollAt(offset)) {
      try (NewBase base = open.newBase(offset)) {
        base.store(out -> out.write(master.dataset()));
        base.adopt();
      }
    }
  }

  void prune(String... options) throws IOException {
    target.prune(CommandLine.populateCommand(new RetentionOptions(), options));
  }

  void disconnect() throws IOException {
    BranchWriter open = writer;
    writer = null;
    if (open != null) {
      open.close();
    }
  }

  @Override
  public void close() throws IOException {
    try (target) {
      disconnect();
    }
  }
}

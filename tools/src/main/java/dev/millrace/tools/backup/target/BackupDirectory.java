package dev.millrace.tools.backup.target;

import dev.millrace.aof.directory.BackupIndex;
import dev.millrace.aof.files.BackupMark;
import dev.millrace.aof.files.DirectoryLock;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.files.PrivateFiles;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.DirectoryBranch;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.store.LocalFiles;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The directory of one server's backup. A lock file keeps other writers out.
 *
 * <p>Owned by: one thread.
 */
public final class BackupDirectory implements BackupTarget, Pruning.Subject {
  private static final String CURRENT = Branch.DIRECTORY;

  private final Path data;
  private final InstantSource clock;
  private final Consumer<String> report;
  private final PartialBaseFile partial;
  private BackupManifest manifest = new BackupManifest();
  private @Nullable DirectoryLock lock;

  public BackupDirectory(Path data, Consumer<String> report) {
    this(data, InstantSource.system(), report);
  }

  public BackupDirectory(Path data, InstantSource clock, Consumer<String> report) {
    this.clock = clock;
    this.data = data;
    this.report = report;
    this.partial = new PartialBaseFile(data);
  }

  /**
   * Returns the AOF directory that the backup currently writes to. It has the default name of an
   * AOF directory, so a server can start from a copy of the backup.
   */
  private Path current() {
    return data.resolve(CURRENT);
  }

  @Override
  public void acquire() throws IOException {
    PrivateFiles.createDirectory(data);
    lock = lock(current());
    partial.restore();
    correctManifest();
    try {
      // Only the operating system's files have inodes.
      if (data.getFileSystem().equals(FileSystems.getDefault())) {
        BackupMark.set(data);
      }
    } catch (IOException e) {
      // On a full disk, the backup must still be able to prune.
      report.accept("cannot mark the directory as a backup: " + FileErrors.of(e));
    }
  }

  /**
   * Adds the barrier that earlier releases omitted. This reads the newest segments, so it is done
   * before the master buffers writes for this backup.
   */
  private void correctManifest() {
    try {
      List<DirectoryBranch> branches = branches();
      if (!branches.isEmpty() && isContinuable(branches.getLast())) {
        manifest.update(new FileSegmentStore(current()));
      }
    } catch (IOException e) {
      report.accept("cannot update the manifest yet: " + FileErrors.of(e));
    }
  }

  static DirectoryLock lock(Path path) throws IOException {
    String owner = "process " + ProcessHandle.current().pid() + ", which is writing a backup there";
    return DirectoryLock.take(Environment.SYSTEM, path, owner, Duration.ZERO);
  }

  @Override
  public Path localDirectory() {
    return data;
  }

  @Override
  public List<DirectoryBranch> branches() throws IOException {
    return new DirectoryLocation(data).branches();
  }

  @Override
  public boolean isContinuable(Branch branch) {
    return branch instanceof DirectoryBranch local
        && local.kind() == Branch.Kind.BACKUP
        && local.path().endsWith(CURRENT)
        && local.problems().isEmpty()
        && local.segments().getLast().problem().isEmpty();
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
  public void begin(ReplicationId id, long offset, long ownFrom, NewBase.Dataset dataset)
      throws IOException {
    BackupManifest next = new BackupManifest();
    try (DirectoryWriter writer = newTempWriter(ownFrom, id, offset, next)) {
      addBase(writer, dataset);
    }
    install(next);
  }

  @Override
  public void fork(RestorePoint divergence, ReplicationId id) throws IOException {
    Branch.Base base = Objects.requireNonNull(divergence.base());
    BackupManifest next = new BackupManifest();
    try (DirectoryWriter writer = newTempWriter(divergence.offset(), id, base.offset(), next)) {
      addBase(writer, out -> Files.copy(divergence.branch().fileOf(base), out));
      for (Branch.Segment segment : divergence.segments()) {
        writer.copy(divergence.branch(), segment);
      }
    }
    install(next);
  }

  private static void addBase(DirectoryWriter writer, NewBase.Dataset dataset) throws IOException {
    try (NewBase base = writer.newBase(writer.received())) {
      base.store(dataset);
      base.adopt();
    }
  }

  @Override
  public BranchWriter append(ReplicationId id) throws IOException {
    DirectoryBranch branch = branches().getLast();
    return new DirectoryWriter(
        branch.path(),
        branch.identity(),
        branch.divergenceOffset(),
        id,
        branch.segments().getLast().start(),
        branch.end(),
        partial,
        manifest);
  }

  /**
   * Returns the temporary path used while a {@link Branch} is created or deleted. First removes
   * anything that a crash left there.
   */
  private Path clearTempPath() throws IOException {
    Path temp = data.resolve(DirectoryLocation.UNFINISHED + CURRENT);
    if (Files.exists(temp)) {
      LocalFiles.delete(temp);
    }
    return temp;
  }

  private DirectoryWriter newTempWriter(
      long ownFrom, ReplicationId id, long offset, BackupManifest next) throws IOException {
    Path temp = clearTempPath();
    long previous = branches().stream().mapToLong(Branch::identity).max().orElse(0);
    return new DirectoryWriter(
        temp, Math.max(clock.millis(), previous + 1), ownFrom, id, offset, offset, partial, next);
  }

  /**
   * Replaces the current AOF directory with the newly written one. This takes two renames: the old
   * directory gets another name, and then the new directory gets the default name. After a crash
   * between the two, the next run continues from the old directory.
   */
  private void install(BackupManifest next) throws IOException {
    if (Files.exists(current())) {
      String name =
          CURRENT
              + DirectoryLocation.ENDED
              + branches().stream()
                  .filter(branch -> branch.path().endsWith(CURRENT))
                  .mapToLong(Branch::end)
                  .max()
                  .orElse(0);
      Path ended = data.resolve(name);
      for (int n = 2; Files.exists(ended); n++) {
        ended = data.resolve(name + "-" + n);
      }
      Files.move(current(), ended, StandardCopyOption.ATOMIC_MOVE);
    }
    Files.move(
        data.resolve(DirectoryLocation.UNFINISHED + CURRENT),
        current(),
        StandardCopyOption.ATOMIC_MOVE);
    manifest = next;
    FileSegmentStore.syncDirectory(data);
  }

  @Override
  public void prune(RetentionOptions limits) throws IOException {
    Pruning.apply(this, limits, clock.millis(), report);
  }

  @Override
  public long bytes() throws IOException {
    return new DirectoryLocation(data).bytes();
  }

  @Override
  public void dropOldestBranch() throws IOException {
    Path trash = clearTempPath();
    Files.move(branches().getFirst().path(), trash, StandardCopyOption.ATOMIC_MOVE);
    LocalFiles.delete(trash);
  }

  @Override
  public void dropOldestBase() throws IOException {
    DirectoryBranch oldest = branches().getFirst();
    // Delete the base snapshot first, so that a crash cannot leave it without its segments.
    deleteIndexed(oldest.fileOf(oldest.bases().getFirst()));
    for (Branch.Segment segment : oldest.segments()) {
      if (segment.start() < oldest.bases().get(1).offset()) {
        deleteIndexed(oldest.path().resolve(segment.fileName()));
      }
    }
  }

  private static void deleteIndexed(Path file) throws IOException {
    Files.deleteIfExists(file);
    Files.deleteIfExists(file.resolveSibling(file.getFileName() + BackupIndex.SUFFIX));
  }

  @Override
  public void close() throws IOException {
    try (DirectoryLock _ = lock) {
      partial.close();
    }
  }
}

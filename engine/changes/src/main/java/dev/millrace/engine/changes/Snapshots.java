package dev.millrace.engine.changes;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.Volume;
import dev.millrace.aof.transfer.ThreadPriority;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.changes.Gap.AwaitedException;
import dev.millrace.engine.changes.StreamState.Origin;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.snapshot.RdbReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides the initial snapshot of the change stream. A consumer that starts at ID 0 reads this
 * snapshot first, unless the AOF still holds every change ever made. All such consumers share one
 * snapshot. A separate thread builds it from the AOF's newest base RDB, and it is deleted when no
 * longer used.
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class Snapshots implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Snapshots.class);
  private static final long UNUSED_NANOS = TimeUnit.MINUTES.toNanos(10);

  /**
   * The nice value of the conversion thread, as for RDB snapshots. The thread yields to clients but
   * is never starved.
   */
  private static final int NICE = 10;

  /**
   * A base RDB larger than this is assumed to contain keys. A smaller one is read to check whether
   * it is empty.
   */
  private static final long EMPTY_BASE_BYTES_MAX = 1024;

  /** The snapshot is being built: run the request again later. */
  static final class NotReadyException extends Exception {
    private static final long serialVersionUID = 1;
  }

  private record Build(BaseInfo base, FileChannel file, FutureTask<BitSet> task, Thread thread) {}

  private final PluginContext server;
  private final Environment environment;
  private final SegmentedLog log;
  private final Gap gap;
  private Origin origin = Origin.UNKNOWN;
  private @Nullable BaseInfo inspected;
  private @Nullable Build build;
  private @Nullable Snapshot current;
  private long usedNanos;

  Snapshots(PluginContext server, SegmentedLog log, Gap gap) {
    this.server = server;
    environment = server.machine().environment();
    this.log = log;
    this.gap = gap;
  }

  Origin origin() {
    return origin;
  }

  /** Whether the changes that can be read now build the whole dataset. */
  boolean isUnneeded() {
    return origin == Origin.EMPTY && !gap.contains(0);
  }

  void origin(Origin saved) {
    origin = saved;
    inspected = null;
  }

  /**
   * Records whether the dataset was empty at offset 0. If so, a consumer can rebuild the dataset
   * from the changes alone, and needs no snapshot. The answer must be remembered: only the AOF's
   * first base RDB shows it, and that file is eventually replaced.
   */
  void inspectOrigin() throws IOException {
    List<BaseInfo> bases = log.bases();
    if (log.held().start() > 0) {
      // The origin counts again once a gap is closed.
      origin = gap.contains(0) || log.held().start() == 0 ? origin : Origin.UNKNOWN;
    } else if (log.startsEmpty()) {
      origin = Origin.EMPTY;
    } else if (bases.isEmpty()) {
      origin = Origin.UNKNOWN;
    } else if (bases.getLast().offset() == 0 && !bases.getLast().equals(inspected)) {
      origin = isEmpty(bases.getLast()) ? Origin.EMPTY : Origin.UNKNOWN;
      inspected = bases.getLast();
    }
  }

  private boolean isEmpty(BaseInfo base) throws IOException {
    if (base.bytes() > EMPTY_BASE_BYTES_MAX) {
      return false;
    }
    try (FileChannel file = temporaryFile()) {
      BitSet _ = convert(base, file);
      return file.size() == 0;
    }
  }

  /**
   * Returns the snapshot for a consumer that starts at ID 0. Returns null if the AOF still holds
   * every change ever made, because the consumer then needs no snapshot.
   */
  @Nullable Snapshot forNewReader()
      throws IOException, RefusedException, NotReadyException, AwaitedException {
    inspectOrigin();
    if (isUnneeded()) {
      return null;
    }
    usedNanos = environment.nanoTime();
    if (retainFrom() < log.held().start()) {
      // Other readers may be waiting in the middle of this snapshot.
      gap.await(retainFrom());
      close();
    }
    if (current != null) {
      return current;
    }
    Build running = build == null ? begin() : build;
    if (!running.task().isDone()) {
      throw new NotReadyException();
    }
    if (running.task().state() != Future.State.SUCCESS) {
      Throwable failure = running.task().exceptionNow();
      String cause =
          failure instanceof Exception e ? FileErrors.of(e) : String.valueOf(failure.getMessage());
      LOG.error("Cannot create the snapshot for the change stream: {}", cause);
      close();
      throw new RefusedException("cannot create the snapshot: " + cause);
    }
    current =
        new Snapshot(
            running.base().offset(),
            running.file(),
            running.task().resultNow(),
            server.commands().lookup(),
            environment.newRandom());
    build = null;
    return current;
  }

  private Build begin() throws IOException, RefusedException {
    List<BaseInfo> bases = log.bases();
    if (bases.isEmpty() || bases.getFirst().offset() < log.held().start()) {
      throw new RefusedException("the AOF has no base for a snapshot yet: run BGREWRITEAOF");
    }
    BaseInfo base = bases.getFirst();
    FileChannel file = temporaryFile();
    FutureTask<BitSet> task = new FutureTask<>(() -> convert(base, file));
    Thread thread =
        ThreadPriority.newLowPriorityThread(environment, "changes-snapshot", NICE, task);
    build = new Build(base, file, task, thread);
    thread.start();
    return build;
  }

  private long freeBytes() {
    return Volume.of(directory()).usableBytes(directory());
  }

  private Path directory() {
    return server.config().persistence.directory();
  }

  private FileChannel temporaryFile() throws IOException {
    Path path = Files.createTempFile(directory(), "temp-change-stream-", ".snapshot");
    return FileChannel.open(path, READ, WRITE, DELETE_ON_CLOSE);
  }

  /**
   * Converts a base RDB into a snapshot file. Any thread.
   *
   * @return the hash slots that another shard owns, whose keys are in the RDB only because of a
   *     slot migration; see {@link SnapshotWriter#copies}
   */
  private BitSet convert(BaseInfo base, FileChannel file) throws IOException {
    try (FileChannel source = FileChannel.open(base.path());
        RdbReader reader =
            new RdbReader(
                source,
                server.keyspace().databases(),
                server.config().persistence.rdbchecksum.value());
        SnapshotWriter writer =
            new SnapshotWriter(
                environment,
                file,
                this::freeBytes,
                server.commands().lookup(),
                server.config().encodings)) {
      reader.read(writer);
      writer.finish();
      return writer.copies();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  @Nullable Snapshot current() {
    return current;
  }

  /** Whether the current snapshot has an entry with this ID. */
  boolean contains(ChangeId id) throws IOException {
    return current != null && current.contains(id.sequence());
  }

  /** The snapshot that an ID belongs to. */
  Snapshot of(ChangeId id) throws IOException, RefusedException {
    if (current == null || !contains(id)) {
      throw new RefusedException(
          "the ID "
              + id
              + " is from a snapshot that no longer exists. Discard your copy and resume from ID 0"
              + " (for a group, with XGROUP SETID)");
    }
    usedNanos = environment.nanoTime();
    return current;
  }

  /** The offset from which the AOF must be retained for consumers of the snapshot. */
  long retainFrom() {
    if (current != null) {
      return current.offset();
    }
    return build == null ? Long.MAX_VALUE : build.base().offset();
  }

  /** Deletes a snapshot that has not been read for a while. */
  void expire() throws IOException {
    boolean building = build != null && !build.task().isDone();
    if (!building && environment.nanoTime() - usedNanos >= UNUSED_NANOS) {
      close();
    }
  }

  /**
   * Frees disk space for the AOF: deletes the snapshot if it is larger than the remaining free
   * space. This happens even while consumers are reading the snapshot.
   */
  void deleteIfLowOnSpace() throws IOException {
    if (current != null && current.bytes() > freeBytes()) {
      LOG.warn(
          "Deleting the change stream's snapshot, which takes more than half of the volume's free space. Its readers must start again.");
      close();
    }
  }

  /** Deletes the snapshot. The next consumer that starts at ID 0 gets a new one. */
  @Override
  public void close() throws IOException {
    if (build != null) {
      build.file().close();
      build.thread().interrupt();
      try {
        build.thread().join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      build = null;
    }
    if (current != null) {
      current.close();
      current = null;
    }
  }
}

package dev.millrace.engine.persistence.rdb;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.debug.RdbDigest;
import dev.millrace.engine.snapshot.RdbHeader;
import dev.millrace.engine.snapshot.SnapshotOutcome;
import dev.millrace.engine.snapshot.SnapshotStore;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Computes a digest of the dataset at a requested replication offset. A master and its replicas
 * return the same digest for the same offset, unless their data differs.
 *
 * <p>As soon as a command or transaction reaches the offset, this class starts a snapshot to a
 * temporary RDB file. The snapshot thread then computes the digest from that file, so the executor
 * never waits (law L6).
 *
 * <p>Owned by: executor thread.
 */
public final class DigestsAtOffset {
  private final Environment environment;
  private final Snapshots snapshots;
  private final LongSupplier datasetOffset;
  private final Supplier<Path> directory;
  private final LongFunction<RdbHeader> header;
  private final int databases;
  private final PriorityQueue<DigestRequest> waiting =
      new PriorityQueue<>(Comparator.comparingLong(DigestRequest::offset));

  // The lowest requested offset.
  private long next = Long.MAX_VALUE;

  /** Receives the result of a request. */
  public interface Listener {
    /**
     * Delivers the digest. {@code offset} is the first command or transaction boundary at or after
     * the requested offset.
     */
    void taken(long offset, RdbDigest digest);

    /** The digest could not be computed. */
    void failed(String why);

    /** Whether the request was abandoned. */
    boolean isAbandoned();
  }

  private record DigestRequest(long offset, int part, Listener listener) {}

  /**
   * Starts with no requests.
   *
   * @param datasetOffset the dataset's current offset
   * @param directory where to write the temporary snapshot
   * @param databases the number of databases
   */
  public DigestsAtOffset(
      Environment environment,
      Snapshots snapshots,
      LongSupplier datasetOffset,
      Supplier<Path> directory,
      LongFunction<RdbHeader> header,
      int databases) {
    this.environment = environment;
    this.snapshots = snapshots;
    this.datasetOffset = datasetOffset;
    this.directory = directory;
    this.header = header;
    this.databases = databases;
  }

  /** The dataset's offset, which trails the end of the stream on a delayed replica. */
  public long datasetOffset() {
    return datasetOffset.getAsLong();
  }

  /**
   * Requests a digest of the dataset at a replication offset. {@link RdbDigest} hashes the keys
   * into partitions, and can also list the keys of a partition.
   *
   * @param offset must not be below the dataset's current offset
   * @param part the partition whose keys to list, or -1 for none
   */
  public void request(long offset, int part, Listener listener) {
    // First drop the requests that no client is waiting for any more. The queue then holds at most
    // one request per client (law L7).
    removeAbandoned();
    waiting.add(new DigestRequest(offset, part, listener));
    next = Math.min(next, offset);
  }

  /** The lowest offset at which a digest is wanted; {@link Long#MAX_VALUE} if there is none. */
  public long nextOffset() {
    return next;
  }

  private void removeAbandoned() {
    waiting.removeIf(each -> each.listener().isAbandoned());
    next = waiting.isEmpty() ? Long.MAX_VALUE : waiting.element().offset();
  }

  /**
   * Starts the digests whose offset has been reached. Call after each command or transaction, once
   * its writes are in the replication stream.
   */
  public void startIfDue() {
    if (next != Long.MAX_VALUE && datasetOffset.getAsLong() >= next) {
      take();
    }
  }

  private void take() {
    removeAbandoned();
    long offset = datasetOffset.getAsLong();
    List<DigestRequest> reached = new ArrayList<>();
    while (!waiting.isEmpty() && waiting.element().offset() <= offset) {
      reached.add(waiting.remove());
    }
    next = waiting.isEmpty() ? Long.MAX_VALUE : waiting.element().offset();
    if (reached.isEmpty()) {
      return;
    }
    if (snapshots.isRunning()) {
      String why =
          "a snapshot was being written at offset " + offset + ": retry when it has finished";
      reached.forEach(each -> each.listener().failed(why));
      return;
    }
    Path file = directory.get().resolve("temp-digest-" + environment.nanoTime() + ".rdb");
    Set<Integer> parts =
        reached.stream()
            .map(DigestRequest::part)
            .filter(part -> part >= 0)
            .collect(Collectors.toSet());
    AtomicReference<@Nullable RdbDigest> digest = new AtomicReference<>();
    snapshots.start(
        SnapshotStore.UNSYNCED_FILES,
        file,
        header.apply(offset),
        () -> digest.set(read(file, parts)),
        outcome -> notifyListeners(reached, offset, digest.get(), outcome));
  }

  private RdbDigest read(Path file, Set<Integer> parts) throws IOException {
    try (FileChannel rdb = FileChannel.open(file, StandardOpenOption.READ)) {
      return RdbDigest.of(rdb, databases, parts);
    } finally {
      Files.delete(file);
    }
  }

  private static void notifyListeners(
      List<DigestRequest> reached,
      long offset,
      @Nullable RdbDigest digest,
      SnapshotOutcome outcome) {
    if (digest != null && outcome.result() == SnapshotOutcome.Result.DONE) {
      reached.forEach(each -> each.listener().taken(offset, digest));
      return;
    }
    Throwable failure = outcome.failure();
    String why = failure == null ? "the snapshot was cancelled" : String.valueOf(failure);
    reached.forEach(each -> each.listener().failed(why));
  }
}

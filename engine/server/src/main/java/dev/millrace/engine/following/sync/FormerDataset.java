package dev.millrace.engine.following.sync;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.persistence.DatasetPosition;
import dev.millrace.engine.persistence.ReplacedDatasets;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.pipeline.ReplicationStream;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Protects this replica's dataset from a full sync by an unrelated master (decision 0053). A master
 * is unrelated if it shares no replication ID with this server. For example, another server may
 * have taken over the master's address, and this replica may hold the last copy of the data.
 *
 * <p>If a Sentinel is expected to fail over, the replica refuses the full sync for now. Otherwise
 * it saves its dataset to a file, and then accepts the full sync.
 *
 * <p>Runs on: the master link thread, which accesses server state through the executor.
 */
public final class FormerDataset {

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /**
   * If a save fails after t seconds, the next attempt waits for t times this factor. The wait is
   * long because each attempt may fill the disk.
   */
  private static final int PAUSE_FACTOR = 30;

  private static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

  private record Failure(String cause, long retryNanos) {}

  /** Identifies a version of the dataset by its replication ID and offset. */
  private record Version(ReplicationId id, long offset) {}

  private final Config config;
  private final Keyspace keyspace;
  private final DatasetPosition position;
  private final ReplicationStream stream;
  private final ReplacedDatasets files;
  private final SyncSpace space;
  private final LostMaster lostMaster;
  private final ExecutorCalls executor;

  // The version of the dataset that was saved last. It keeps a retried full sync from saving the
  // same data again.
  private @Nullable Version saved;
  private volatile @Nullable Failure lastFailure;

  public FormerDataset(
      Config config,
      Keyspace keyspace,
      Storage storage,
      SyncSpace space,
      LostMaster lostMaster,
      ExecutorCalls executor) {
    this.config = config;
    this.keyspace = keyspace;
    this.position = storage.store().position();
    this.stream = storage.store().stream();
    this.files = storage.replacedDatasets();
    this.space = space;
    this.lostMaster = lostMaster;
    this.executor = executor;
  }

  /**
   * Whether a full sync would replace a non-empty dataset with that of a seemingly unrelated
   * master.
   *
   * @param id the master's current replication ID
   * @param master the replication IDs that the master has reported, if any
   */
  boolean isAtRiskFrom(ReplicationId id, @Nullable MasterHistory master)
      throws InterruptedException {
    return executor.call(() -> {
      // There is no risk in cluster or consensus mode. In those modes the replica verifies the
      // master's node ID, so it cannot sync with the wrong server.
      if (keyspace.size() == 0 || config.cluster.enabled.value() || config.consensus.isOn()) {
        return false;
      }
      ReplicationHistory ours = position.history();
      return ours.validUpTo(id) < 0
          && (master == null
              || master.history().earlier().stream().allMatch(one -> ours.validUpTo(one.id()) < 0));
    });
  }

  /**
   * Refuses a full sync if a Sentinel is expected to replace the master. Called when the master has
   * no replication ID in common with us. This method does not wait for the failover.
   *
   * @throws IOException if a failover is still expected, so the sync must be retried later
   */
  void refuseIfFailoverExpected(MasterLink link) throws IOException, InterruptedException {
    String refusal = executor.call(() -> lostMaster.refusalOfUnrelated(link));
    if (refusal != null) {
      throw new IOException(refusal);
    }
  }

  /**
   * Saves the dataset to a file and waits for the result. Does nothing if the dataset is already
   * saved, if {@code repl-keep-replaced-datasets} is 0, or if this server keeps no keys on disk.
   *
   * @throws IOException if the save fails
   */
  void save(MasterLink link) throws IOException, InterruptedException {
    Optional<String> failure = executor.call(this::needsFile) ? attempt(link) : Optional.empty();
    if (failure.isPresent()) {
      throw new IOException(
          "the master's dataset is unrelated to this server's, which cannot be saved before it is replaced: "
              + failure.get()
              + ". Correct that, or discard it with CONFIG SET repl-keep-replaced-datasets 0");
    }
  }

  /** Tries to save the dataset. Returns the reason for a failure, or empty on success. */
  private Optional<String> attempt(MasterLink link) throws IOException, InterruptedException {
    if (executor.call(() -> position.offset() < stream.offset())) {
      return Optional.of(
          "this delayed replica has not applied all that it has received (see MILLRACE APPLY)");
    }
    Failure last = lastFailure;
    if (last != null && executor.environment().nanoTime() - last.retryNanos < 0) {
      return Optional.of(last.cause);
    }
    CompletableFuture<Optional<String>> outcome = startSave(link);
    long startNanos = executor.environment().nanoTime();
    while (!outcome.isDone()) {
      pause(link);
    }
    Optional<String> failure = outcome.join();
    if (failure.isPresent() && FileErrors.isLackOfSpace(failure.get())) {
      failure = Optional.of(failure.get() + space.saveRanOut());
    }
    long endNanos = executor.environment().nanoTime();
    long retryNanos = endNanos + Math.min(PAUSE_FACTOR * (endNanos - startNanos), PAUSE_NANOS_MAX);
    lastFailure = failure.map(cause -> new Failure(cause, retryNanos)).orElse(null);
    return failure;
  }

  private boolean needsFile() {
    return config.replication.replKeepReplacedDatasets.value() > 0
        && isPersistent()
        && !version().equals(saved);
  }

  private boolean isPersistent() {
    return config.persistence.appendonly.value() || !config.persistence.save.value().isEmpty();
  }

  private Version version() {
    return new Version(position.history().id(), position.offset());
  }

  /** Waits until no other snapshot is running, and starts the save. */
  private CompletableFuture<Optional<String>> startSave(MasterLink link)
      throws IOException, InterruptedException {
    CompletableFuture<Optional<String>> failure = new CompletableFuture<>();
    while (!executor.call(() -> !link.isClosed() && trySave(failure::complete))) {
      pause(link);
    }
    return failure;
  }

  private boolean trySave(Consumer<Optional<String>> ended) {
    Version version = version();
    return files.trySave(failure -> {
      saved = failure == null ? version : null;
      ended.accept(Optional.ofNullable(failure));
    });
  }

  private void pause(MasterLink link) throws IOException, InterruptedException {
    if (link.isClosed()) {
      throw new IOException("this server no longer replicates from that master");
    }
    executor.environment().sleep(POLL_NANOS);
  }
}

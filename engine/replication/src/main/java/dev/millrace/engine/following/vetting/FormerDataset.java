package dev.millrace.engine.following.vetting;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.connection.MasterCheck;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.persistence.rdb.ReplacedDatasets;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.persistence.stream.DatasetPosition;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.promotion.LostDataRule;
import dev.millrace.engine.promotion.LostDataRule.Verdict;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Saves this replica's dataset before a full sync discards writes that the master is not known to
 * have (decision 0053). For example, another server may have taken over the master's address, and
 * this replica may hold the last copy of the data.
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

  private record Local(LostDataRule.Dataset dataset, StreamTail tail, boolean isProtected) {}

  private final Config config;
  private final Keyspace keyspace;
  private final DatasetPosition position;
  private final ReplicationStream stream;
  private final CurrentAof aof;
  private final ReplacedDatasets files;
  private final SyncSpace space;
  private final MasterCheck masterCheck;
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
      MasterCheck masterCheck,
      ExecutorCalls executor) {
    this.config = config;
    this.keyspace = keyspace;
    this.position = storage.store().position();
    this.stream = storage.store().stream();
    this.aof = storage.store().aof();
    this.files = storage.replacedDatasets();
    this.space = space;
    this.masterCheck = masterCheck;
    this.executor = executor;
  }

  /** Whether a full sync from this master may discard writes that only this server has. */
  boolean isAtRiskFrom(MasterHistory master) throws InterruptedException {
    Local local = executor.call(this::local);
    return local.isProtected
        && local.tail.hasWritesAfter(
            LostDataRule.sharedOffset(master.dataset(LostDataRule.UNKNOWN_KEYS), local.dataset));
  }

  /** Compares the master with this dataset. Key counts play no part, before its dataset arrives. */
  Verdict judge(MasterHistory master, LostDataRule.Start start) throws InterruptedException {
    Local local = executor.call(this::local);
    return LostDataRule.judge(
        master.dataset(local.dataset.keys()), start, local.dataset, local.tail::hasWritesAfter);
  }

  private Local local() {
    return new Local(
        new LostDataRule.Dataset(position.history(), stream.offset(), keyspace.size()),
        new StreamTail(stream.writesEnd(), aof.current()),
        // With voters, writes that the leader lacks were never acknowledged.
        keyspace.size() > 0 && !config.consensus.isOn() && !masterCheck.areKeysOfAnotherMaster());
  }

  /**
   * Saves the dataset to a file if it is at risk, and waits for the result. Does nothing if the
   * dataset is already saved, if {@code repl-keep-replaced-datasets} is 0, or if this server keeps
   * no keys on disk.
   *
   * @throws IOException if the save fails
   */
  void saveIfAtRisk(MasterLink link, MasterHistory master)
      throws IOException, InterruptedException {
    Optional<String> failure =
        executor.call(this::needsFile) && isAtRiskFrom(master) ? attempt(link) : Optional.empty();
    if (failure.isPresent()) {
      throw new IOException(
          "the master is not known to have this server's writes, and its dataset cannot be saved before it is replaced: "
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
      failure = Optional.of(failure.get() + space.saveRanOut(link));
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

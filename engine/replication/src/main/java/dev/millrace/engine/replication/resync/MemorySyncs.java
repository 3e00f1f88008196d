package dev.millrace.engine.replication.resync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.transfer.BaseFile;
import dev.millrace.aof.transfer.TransferThreads;
import dev.millrace.engine.persistence.lifecycle.Bases;
import dev.millrace.engine.persistence.lifecycle.MemoryBase;
import dev.millrace.engine.persistence.stream.DatasetPosition;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.snapshot.SnapshotOutcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves full syncs from an in-memory snapshot when the AOF cannot take one. Only one such snapshot
 * exists at a time (law L7). All replicas that are waiting when the snapshot starts share it.
 *
 * <p>Owned by: executor thread.
 */
public final class MemorySyncs {
  private static final Logger LOG = LoggerFactory.getLogger(MemorySyncs.class);

  private final Bases bases;
  private final ReplicationStream stream;
  private final DatasetPosition position;
  private final TransferThreads threads;
  private final LongSupplier availableBytes;

  /**
   * The number of full syncs that still use the in-memory snapshot. Any thread may decrement it.
   */
  private final AtomicInteger refCount = new AtomicInteger();

  /**
   * Starts without a snapshot.
   *
   * @param availableBytes the system's available memory; called off the executor
   */
  public MemorySyncs(
      Bases bases,
      ReplicationStream stream,
      DatasetPosition position,
      TransferThreads threads,
      LongSupplier availableBytes) {
    this.bases = bases;
    this.stream = stream;
    this.position = position;
    this.threads = threads;
    this.availableBytes = availableBytes;
  }

  /** Whether the last snapshot is still being written or sent. */
  boolean isBusy() {
    return refCount.get() > 0;
  }

  /**
   * Starts a snapshot for these replicas. No snapshot may be running.
   *
   * @param whenEnded called with the result before the replicas are notified
   */
  void serve(
      SegmentedLog log,
      List<FullSyncs.Waiter> replicas,
      Consumer<SnapshotOutcome.Result> whenEnded) {

    if (!stream.isFollowing()) {
      // Force a SELECT, so that the replicas know the database of the next write. A snapshot on
      // disk does not need this step: it starts a new AOF segment, which begins with a SELECT.
      stream.forgetSelected();
    }
    stream.publish();
    long offset = position.offset();
    MemoryBase base = new MemoryBase(availableBytes);
    refCount.set(replicas.size());
    List<Share> shares = new ArrayList<>();
    for (FullSyncs.Waiter replica : replicas) {
      shares.add(new Share(replica, base, Objects.requireNonNull(log.pinForReader(offset))));
    }
    int database =
        bases.takeInMemory(
            base,
            offset,
            outcome -> {
              whenEnded.accept(outcome.result());
              shares.forEach(share -> share.ended(offset, outcome));
            });
    replicas.forEach(replica -> replica.snapshotAt(offset, database));
  }

  /**
   * One replica's reference to the shared snapshot. Releasing the last reference frees the
   * snapshot.
   */
  private final class Share implements BaseFile.Content {
    private final FullSyncs.Waiter replica;
    private final MemoryBase base;
    private final Pin pin;
    private final AtomicBoolean isReleased = new AtomicBoolean();

    Share(FullSyncs.Waiter replica, MemoryBase base, Pin pin) {
      this.replica = replica;
      this.base = base;
      this.pin = pin;
    }

    void ended(long offset, SnapshotOutcome outcome) {
      BaseFile file = new BaseFile(offset, outcome.bytes(), null, null, pin, this);
      if (outcome.result() == SnapshotOutcome.Result.DONE) {
        replica.ready(file);
      } else {
        file.close();
        replica.failed("the snapshot could not be written to memory: " + Bases.reason(outcome));
      }
    }

    @Override
    public SegmentFile open() throws IOException {
      return base.open();
    }

    @Override
    public void release() {
      if (!isReleased.getAndSet(true) && refCount.decrementAndGet() == 0) {
        threads.runShortTask(this::free);
      }
    }

    private void free() {
      try {
        base.close();
      } catch (IOException e) {
        LOG.warn("Cannot free the snapshot in memory: {}", FileErrors.of(e));
      }
    }
  }
}

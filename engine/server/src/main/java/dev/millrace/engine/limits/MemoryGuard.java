package dev.millrace.engine.limits;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.pipeline.Gatekeeper;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.Slice;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Enforces {@code maxmemory}. Before a command runs, evicts keys according to the policy, for a
 * bounded time. A command that may allocate is rejected if not enough can be freed.
 *
 * <p>Owned by: executor thread.
 */
final class MemoryGuard implements Gatekeeper, Periodic, Slice {
  private static final String OUT_OF_MEMORY =
      "OOM command not allowed when used memory > 'maxmemory'.";
  private static final long QUEUE_BYTES_MAX_WHEN_FULL = 16 << 20;
  private static final long EVICTION_NANOS_MAX = 500_000;
  private static final int EVICTIONS_PER_TIME_CHECK = 16;

  private final Environment environment;
  private final Dataset dataset;
  private final Keyspace keyspace;
  private final MemoryRoom room;
  private final Clients clients;
  private final BooleanSupplier streamHasRoom;
  private final BooleanSupplier isSnapshotCongested;
  private final Runnable whenEvicted;

  /** Whether eviction must continue, because it ran out of time or the limit was lowered. */
  private boolean unfinished;

  /**
   * Guards {@code dataset}.
   *
   * @param streamHasRoom whether the journal and replicas are keeping up (L7)
   * @param isSnapshotCongested whether a snapshot has no room for evicted keys (L7)
   * @param whenEvicted propagates the evictions ahead of the command's own effects
   */
  MemoryGuard(
      Dataset dataset,
      MemoryRoom room,
      Clients clients,
      BooleanSupplier streamHasRoom,
      BooleanSupplier isSnapshotCongested,
      Runnable whenEvicted) {
    this.environment = dataset.environment;
    this.dataset = dataset;
    this.keyspace = dataset.keyspace;
    this.room = room;
    this.clients = clients;
    this.streamHasRoom = streamHasRoom;
    this.isSnapshotCongested = isSnapshotCongested;
    this.whenEvicted = whenEvicted;
  }

  @Override
  public @Nullable String refusal(Command command, Asked asked) {
    if (countedBytes() <= room.bytes() || isPaused()) {
      return null;
    }
    boolean withinLimit = evict(room.bytesWhile(dataset.call.current()));
    whenEvicted.run();
    boolean denied = command.deniedWhenOutOfMemory() || (asked == Asked.TO_QUEUE && !mayQueue());
    return withinLimit || !denied ? null : OUT_OF_MEMORY;
  }

  /**
   * Whether a transaction may grow although memory is full. Redis 7.0 refuses that, because a
   * queued command takes memory whatever it will do; later versions allow reads and deletions.
   */
  private boolean mayQueue() {
    Client client = dataset.call.current();
    return !dataset.call.repliesAsRedis70()
        && client != null
        && client.transaction().memoryBytes() < QUEUE_BYTES_MAX_WHEN_FULL;
  }

  /** Whether this replica, which may ignore {@code maxmemory}, would refuse writes as a master. */
  boolean wouldRefuseAsMaster() {
    return keyspace.evictionPolicy() == EvictionPolicy.NOEVICTION
        && countedBytes() > room.bytesAsMaster();
  }

  /** Called when {@code maxmemory} changes. */
  void limitChanged() {
    long bytes = room.bytes();
    keyspace.room(bytes);
    unfinished = countedBytes() > bytes;
  }

  /** Updates the memory limit that the keyspace applies to deferrable work. */
  @Override
  public void tick(long nowMillis) {
    keyspace.room(room.bytes());
  }

  /**
   * Continues an unfinished eviction in the background. Starting one is left to the next command,
   * so that its client gets tracking invalidations before its reply.
   */
  @Override
  public boolean run(long nowMillis) {
    if (!unfinished
        || isPaused()
        || !streamHasRoom.getAsBoolean()
        || isSnapshotCongested.getAsBoolean()) {
      return false;
    }
    unfinished = false;
    long bytes = room.bytes();
    if (countedBytes() > bytes) {
      evict(bytes);
    }
    return unfinished;
  }

  /** Excludes deleted values retained only for a snapshot, which must not cause evictions. */
  private long countedBytes() {
    return keyspace.usedBytes() - keyspace.lazyFree().beingSavedBytes();
  }

  /** The dataset must not change while clients are paused. */
  private boolean isPaused() {
    return clients.pauses().isPaused(dataset.clock.getAsLong());
  }

  /**
   * Returns true if usage is within the limit, or eviction is still in progress and will continue.
   */
  private boolean evict(long roomBytes) {
    long deadline = environment.nanoTime() + EVICTION_NANOS_MAX;
    int evicted = 0;
    while (countedBytes() > roomBytes) {
      if (isSnapshotCongested.getAsBoolean()) {
        // Writers are paused meanwhile. Eviction resumes when the snapshot has room.
        unfinished = keyspace.evictionPolicy() != EvictionPolicy.NOEVICTION;
        return unfinished;
      } else if (!keyspace.lazyFree().isIdle()) {
        // A large value counts until it is fully freed, so evict no other key meanwhile.
        unfinished = keyspace.lazyFreeSlice(Math.max(0, deadline - environment.nanoTime()));
      } else if (keyspace.evictOne() == 0) {
        return false;
      } else {
        evicted++;
        unfinished = evicted % EVICTIONS_PER_TIME_CHECK == 0 && environment.nanoTime() > deadline;
      }
      if (unfinished) {
        return true;
      }
    }
    return true;
  }
}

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
 * Keeps the dataset within {@code maxmemory}: before a command runs, evicts by the policy until
 * there is room, for a bounded time; a command that may need memory is refused when there is none.
 *
 * <p>Owned by: executor thread.
 */
final class MemoryGuard implements Gatekeeper, Periodic, Slice {
  private static final String OUT_OF_MEMORY =
      "OOM command not allowed when used memory > 'maxmemory'.";
  private static final long QUEUE_BYTES_MAX_WHEN_FULL = 16 << 20;
  private static final long EVICTION_NANOS_MAX = 500_000;
  private static final int EVICTIONS_BETWEEN_LOOKS = 16;

  private final Environment environment;
  private final Dataset dataset;
  private final Keyspace keyspace;
  private final MemoryRoom room;
  private final Clients clients;
  private final BooleanSupplier streamHasRoom;
  private final BooleanSupplier isSnapshotCongested;
  private final Runnable whenEvicted;

  /** More must go than a command had time for, or than a lower limit leaves room for. */
  private boolean unfinished;

  /**
   * Guards {@code dataset}.
   *
   * @param streamHasRoom whether journal and replicas can follow (L7)
   * @param isSnapshotCongested whether a snapshot cannot take the keys that would be evicted (L7)
   * @param whenEvicted sends on what went before a command, ahead of what the command does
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

  /** {@code maxmemory} was set. */
  void limitChanged() {
    long bytes = room.bytes();
    keyspace.room(bytes);
    unfinished = countedBytes() > bytes;
  }

  /** What may wait has as much room as the limit leaves at present. */
  @Override
  public void tick(long nowMillis) {
    keyspace.room(room.bytes());
  }

  /**
   * Goes on making room though no command asks for it, where some was begun. Otherwise the next
   * command does, and its client hears of keys that it tracks before it has its reply.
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

  /** A deleted value that only a snapshot still needs must not cost other keys. */
  private long countedBytes() {
    return keyspace.usedBytes() - keyspace.lazyFree().beingSavedBytes();
  }

  /** For the sake of paused clients the dataset stays as it is. */
  private boolean isPaused() {
    return clients.pauses().isPaused(dataset.clock.getAsLong());
  }

  /**
   * True when what is used fits, or will soon: eviction under way goes on with the next command.
   */
  private boolean evict(long roomBytes) {
    long deadline = environment.nanoTime() + EVICTION_NANOS_MAX;
    int evicted = 0;
    while (countedBytes() > roomBytes) {
      if (isSnapshotCongested.getAsBoolean()) {
        // Writers wait meanwhile, and the slice goes on when the snapshot has room.
        unfinished = keyspace.evictionPolicy() != EvictionPolicy.NOEVICTION;
        return unfinished;
      } else if (!keyspace.lazyFree().isIdle()) {
        // A large value is counted until all of it is freed: no other key should go meanwhile.
        unfinished = keyspace.lazyFreeSlice(Math.max(0, deadline - environment.nanoTime()));
      } else if (keyspace.evictOne() == 0) {
        return false;
      } else {
        evicted++;
        unfinished = evicted % EVICTIONS_BETWEEN_LOOKS == 0 && environment.nanoTime() > deadline;
      }
      if (unfinished) {
        return true;
      }
    }
    return true;
  }
}

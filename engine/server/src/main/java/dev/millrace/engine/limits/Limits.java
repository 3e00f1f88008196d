package dev.millrace.engine.limits;

import dev.millrace.engine.admin.MemoryCommands;
import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.admin.info.MemoryInfo;
import dev.millrace.engine.admin.info.MemoryPeak;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.core.ScriptFootprint;
import dev.millrace.engine.following.RoleGuard;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.net.ProcessMemory;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.persistence.stream.StreamStore;
import dev.millrace.engine.pipeline.Gatekeeper;
import dev.millrace.engine.pipeline.OutputBound;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.Slice;
import dev.millrace.engine.replication.attached.MinReplicas;
import dev.millrace.engine.replication.role.PromotedStandby;
import dev.millrace.engine.tracking.Tracking;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The entry point of this package: rejects commands and enforces the memory and client limits.
 *
 * <p>Owned by: executor thread.
 */
public final class Limits {
  private final Core core;
  private final ClientEviction clientEviction;
  private final HeapGuard heap;
  private final MemoryGuard memory;
  private final Guards guards;
  private final WriteFitness fitness;
  private final MemoryFacts memoryFacts;
  private final MemoryPeak memoryPeak;

  /**
   * Creates the limit checks of one server.
   *
   * @param tracking notifies clients when keys that they track are evicted
   */
  public Limits(
      Core core,
      ProcessMemory process,
      Storage storage,
      MinReplicas minReplicas,
      PromotedStandby standby,
      CurrentLink link,
      Tracking tracking) {
    this.core = core;
    heap = new HeapGuard(process);
    Config config = core.config();
    Dataset dataset = core.dataset();
    StreamStore store = storage.store();
    ScriptFootprint scripts = core.scripts().footprint();
    ReplicationSettings settings = config.replication;
    clientEviction = new ClientEviction(config, core.clients(), core.statistics());
    MemoryRoom room =
        new MemoryRoom(
            config,
            clientEviction,
            () -> store.backlog().retainBytes() + scripts.countedBytes(),
            link::isSet,
            core.loading());
    // Propagate evictions before the writes of the command that caused them. Also send tracking
    // invalidations before that command's reply.
    Runnable propagateEvictions =
        () -> {
          if (dataset.dispatching.current().flushEffectsSoFar()) {
            tracking.keysEvicted();
          }
        };
    memory =
        new MemoryGuard(
            dataset,
            room,
            core.clients(),
            store.stream()::hasRoom,
            storage.snapshots()::isCongested,
            propagateEvictions);
    WriteGuard writes =
        new WriteGuard(
            storage.lifeCycle()::writeErrorText,
            storage::lastSaveForbidsWrites,
            // Ignore min-replicas-to-write in consensus mode, where each write waits for the
            // in-sync replicas anyway. The directive would otherwise reject writes while the
            // replicas reconnect to a new leader.
            config.consensus.isOn() ? _ -> null : minReplicas::refusal,
            dataset.clock);
    fitness =
        new WriteFitness(
            writes::refusalForDisk, storage.waits()::diskStatus, memory::wouldRefuseAsMaster);
    guards =
        new Guards(
            new RoleGuard(link, core.condition(), core.loading(), settings),
            standby,
            writes,
            memory,
            heap);
    memoryFacts =
        new MemoryFacts(
            process,
            dataset,
            core.loading(),
            clientEviction,
            scripts,
            settings.replBacklogSize::value);
    memoryPeak = new MemoryPeak(memoryFacts, dataset.clock::wallMillis);
  }

  /** The checks that run before each command. */
  public Gatekeeper gatekeeper() {
    return guards;
  }

  /** Why this replica could not accept writes if it were promoted; null if it could. */
  public @Nullable String writeObstacle() {
    return fitness.obstacle();
  }

  /** The current connection limit; 0 while the Java heap is full. */
  public long clientsMax() {
    return heap.admitsClients() ? core.config().network.maxclients.value() : 0;
  }

  /** Called when a client has disconnected. */
  public void clientClosed(Client client) {
    clientEviction.remove(client);
    Connection connection = client.connection();
    if (connection != null && connection.wasClosedForInputLimit()) {
      core.statistics().queryBufferExceeded();
    }
  }

  /** Combines the per-client output limit with the limit across all clients. */
  public OutputBound outputBound(OutputBound perClient) {
    return new UnreadReplies(perClient, clientEviction, core.config().network);
  }

  /** Measures the memory of the clients that got a reply in this executor loop iteration. */
  public void endOfRound() {
    clientEviction.endOfRound();
  }

  /** The job that enforces {@code maxmemory-clients} and the {@link BufferBudget}. */
  public Periodic clientEviction() {
    return clientEviction;
  }

  /** The job that checks how full the Java heap is. */
  public Periodic heapCheck() {
    return heap;
  }

  /** The job that recomputes how much of {@code maxmemory} is left for keys. */
  public Periodic roomCheck() {
    return memory;
  }

  /** The job that closes idle and deadlocked connections; see {@link IdleClients}. */
  public Periodic idleClients() {
    return new IdleClients(core.clients(), core.config().network);
  }

  /**
   * The background task that finishes evicting keys. A command evicts keys only for a limited time,
   * and leaves the rest to this task.
   */
  public Slice keyEviction() {
    return memory;
  }

  public MemoryPeak memoryPeak() {
    return memoryPeak;
  }

  /** The MEMORY command. */
  public CommandGroup commands() {
    return new MemoryCommands(memoryFacts, memoryPeak);
  }

  /**
   * The Memory section of INFO.
   *
   * @param busBytes the memory of the cluster bus
   */
  public InfoSection infoSection(LongSupplier busBytes) {
    return new MemoryInfo(memoryFacts, memoryPeak, core.dataset().keyspace, core.config(), busBytes)
        .section();
  }

  /** Applies the memory and expiry directives, now and whenever they change. */
  public void watchDirectives() {
    new MemoryDirectives(core.config().memory, core.dataset().keyspace).watch(memory::limitChanged);
  }
}

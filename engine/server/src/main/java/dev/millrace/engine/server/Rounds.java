package dev.millrace.engine.server;

import dev.millrace.engine.admin.debug.DebugActions;
import dev.millrace.engine.admin.info.MemoryPeak;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.Defragmentation;
import dev.millrace.engine.core.ExpirySearch;
import dev.millrace.engine.core.PausedExpiry;
import dev.millrace.engine.following.Following;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.limits.Limits;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.persistence.rdb.DigestsAtOffset;
import dev.millrace.engine.persistence.stream.WriteTimes;
import dev.millrace.engine.pipeline.ExecutorLoop;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.Ticks;
import dev.millrace.engine.pubsub.Outbox;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import dev.millrace.engine.tracking.Tracking;
import java.util.List;

/**
 * Defines and orders the executor's work other than commands: periodic jobs, {@link
 * BackgroundTasks}, and hooks. The hooks run after each command or transaction, and after each loop
 * iteration ("round").
 *
 * <p>Owned by: executor thread.
 */
final class Rounds {
  private final Subsystems server;
  private final Tracking tracking;
  private final Outbox outbox;
  private final DigestsAtOffset digests;
  private final WriteTimes writeTimes;
  private final ReplicaLinks replication;
  private final Following following;
  private final ServerLifecycle lifecycle;
  private final PausedExpiry pausedExpiry;
  private final Limits limits;
  private final ExpirySearch expiry;
  private final Defragmentation defrag;
  private final Housekeeping housekeeping;

  Rounds(Subsystems server, ServerLifecycle lifecycle, PausedExpiry pausedExpiry) {
    this.server = server;
    this.lifecycle = lifecycle;
    this.pausedExpiry = pausedExpiry;
    Core core = server.core();
    Storage storage = server.storage();
    tracking = server.clients().tracking();
    outbox = server.clients().messaging().outbox();
    digests = storage.digests();
    writeTimes = storage.writeTimes();
    replication = server.master().replication();
    following = server.following();
    limits = server.limits();
    expiry =
        new ExpirySearch(
            server.core().environment(),
            core.dataset().keyspace,
            core.clients(),
            () -> storage.store().stream().hasRoom() && !storage.snapshots().isAboveSoftLimit(),
            server.observers().latency(),
            () -> core.dataset().dispatching.serving().flushEffects());
    defrag = new Defragmentation(core.dataset().keyspace.defrag(), server.observers().latency());

    MemoryPeak memoryPeak = limits.memoryPeak();
    housekeeping =
        new Housekeeping(
            server
                .plugins()
                .jobs(
                    List.of(
                        storage.waits(),
                        server.master().feederPacing(),
                        server.master().replicaWatch(following.role()),
                        following.statusJob(),
                        expiry,
                        defrag,
                        server.observers().hotKeys(),
                        _ -> core.dataset().clientMemory.freeReturnedLoans(),
                        limits.roomCheck())),
            List.of(
                core.scripts().footprint(),
                core.scripts().warmUp(core.startedMillis()),
                now -> memoryPeak.sample(),
                limits.idleClients(),
                server.listeners().tls().certificateWatch(),
                outbox::closeSlow,
                storage.dueSnapshots()));
  }

  /** Creates the DEBUG actions, some of which pause periodic jobs or active expiry. */
  DebugActions debugActions() {
    return new ServerDebug(server.core(), server.storage(), housekeeping, expiry);
  }

  /** Installs the jobs and hooks on an executor that has not started yet. */
  void attachTo(ExecutorLoop executor, ServerStatistics statistics) {
    List<Periodic> periodics =
        List.of(
            replication,
            limits.clientEviction(),
            housekeeping,
            statistics.rates(),
            limits.heapCheck());
    executor.setJobs(
        new Ticks(periodics, this::hasTimers),
        following.applyTask(),
        BackgroundTasks.of(server, housekeeping, expiry, defrag),
        this::roundEnded);
    server.core().dataset().dispatching.serving().atUnitEnd(this::unitEnded);
  }

  /** Whether the periodic jobs must keep running ten times a second, even if no requests arrive. */
  private boolean hasTimers() {
    Clients clients = server.core().clients();
    return server.plugins().hasJobs()
        || !replication.replicas().isEmpty()
        || following.role().master().isSet()
        || clients.blockedCount() > 0
        || clients.pauses().isPaused(server.core().clock().getAsLong())
        || lifecycle.isShuttingDown()
        || server.storage().snapshots().isRunning()
        || hasExpiries(server.core().dataset().keyspace);
  }

  private static boolean hasExpiries(Keyspace keyspace) {
    for (int i = 0; i < keyspace.databases(); i++) {
      if (keyspace.database(i).hasExpiries()) {
        return true;
      }
    }
    return false;
  }

  /** Runs the hooks that follow each client command or transaction. */
  private void unitEnded(Client client) {
    tracking.unitEnded(client);
    outbox.unitEnded(client);
    pausedExpiry.unitEnded();
    digests.startIfDue();
  }

  private void roundEnded() {
    tracking.roundEnded();
    digests.startIfDue();
    replication.commit().endOfRound();
    server.plugins().endOfRound();
    replication.endOfRound();
    following.endOfRound();
    writeTimes.observe();
    lifecycle.endOfRound();
    limits.endOfRound();
  }
}

package dev.millrace.engine.pipeline;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.ClientScheduler;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Pauses;
import dev.millrace.engine.command.Pauses.Held;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.RecentChanges;
import dev.millrace.engine.pipeline.Slices.Turn;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The single thread that runs every command. Each loop iteration ("round") lets {@link ClientTurns}
 * run clients' commands, and {@link Slices} background tasks. The round then publishes its writes
 * to the replication stream and flushes each connection's replies once.
 *
 * <p>Nothing here waits for a file, a socket or a lock (law L6). When the disk is too far behind,
 * {@link BackPressure} pauses each client at its next write (law L7). Clients that do not write
 * continue.
 *
 * <p>Owned by: executor thread.
 */
public final class ExecutorLoop implements Runnable {
  private static final long FINE_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final Environment environment;
  private final RequestRing ring;
  private final Dispatcher dispatcher;
  private final Clients clients;
  private final ClientScheduler scheduler;
  private final Pauses pauses;
  private final ReplicationStream stream;
  private final ReplyGate gate;
  private final RecentChanges changes;
  private final Clock clock;
  private final RoundOutput output;
  private final BackPressure backPressure;
  private final Runnable network;
  private final RoundStatistics rounds;
  private final BatchRunner runner;
  private final ClientTurns turns;
  private boolean moreWork;

  private Ticks ticks = new Ticks(List.of(), () -> false);
  private Slices slices = new Slices(_ -> false, List.of(), () -> 0);
  private Runnable roundEnd = () -> {};
  private volatile boolean stopped;

  /**
   * Creates the executor.
   *
   * @param keyspace used for prefetching, and for its {@link RecentChanges}
   */
  public ExecutorLoop(
      RequestRing ring,
      Dispatcher dispatcher,
      Clients clients,
      ReplicationStream stream,
      ReplyPath replies,
      Clock clock,
      Keyspace keyspace,
      BackPressure backPressure) {
    this.environment = ring.environment();
    this.ring = ring;
    this.dispatcher = dispatcher;
    this.rounds = dispatcher.statistics().rounds();
    this.clients = clients;
    this.scheduler = clients.scheduler();
    this.pauses = clients.pauses();
    this.stream = stream;
    this.gate = replies.gate();
    this.changes = keyspace.recentChanges();
    this.clock = clock;
    FlowControl flow = new FlowControl(ring, clients, replies.bound(), clock);
    this.output = new RoundOutput(dispatcher, clients, stream, gate, flow);
    this.backPressure = backPressure;
    this.network = replies.wakeLoops();
    LookAhead lookAhead = new LookAhead(keyspace);
    this.runner = new BatchRunner(ring, dispatcher, clients, stream, clock, output, lookAhead);
    this.turns = new ClientTurns(ring, scheduler, runner, lookAhead, rounds);
    dispatcher.streams().serveReadyKeysBy(runner::serveReady);
  }

  /**
   * Sets the periodic jobs, the background tasks and the end-of-iteration callback. Call before the
   * thread starts.
   */
  public void setJobs(
      Ticks periodic, Slice masterStream, List<Slices.Task> tasks, Runnable roundEnd) {
    this.roundEnd = roundEnd;
    this.ticks = periodic;
    this.slices = new Slices(masterStream, tasks, environment::nanoTime);
  }

  /** Stops the executor loop after the current iteration. Any thread. */
  public void stop() {
    stopped = true;
    ring.wake();
  }

  @Override
  public void run() {
    if (environment.hasKernelThreads()) {
      ring.affinity().join();
    }
    try {
      long ended = environment.nanoTime();
      ticks.start(ended);
      while (!stopped) {
        ended = runRound(ended);
      }
    } finally {
      ring.affinity().leave();
    }
  }

  /**
   * Runs one loop iteration, first waiting for work. Returns the {@link System#nanoTime} at the
   * end.
   */
  private long runRound(long lastEnded) {
    // Accept commands only while the AOF writer's event queue has room. Any command may add an
    // event to that queue, for example to record a replica's resync.
    boolean room = stream.hasControlRoom();
    ring.await(moreWork ? lastEnded : nextWake(lastEnded, room), room);
    long now = environment.nanoTime();
    clock.refresh();
    runner.beginRound(now);
    Turn turn = slices.beginRound(now);
    // The master's commands also arrive as tasks of the ring.
    if (turn != Turn.TASKS) {
      ring.runControl();
      slices.workedSince(now);
    }
    gate.release();
    if (room) {
      applyBackPressure(now);
      if (turn == Turn.CLIENTS && turns.runBatches(now)) {
        ticks.active(now);
      }
    }
    clients.expireBlocked(clock.getAsLong());
    if (turn == Turn.CLIENTS) {
      turns.runAllReleased();
    }
    if (slices.hasWork() && !clients.withOutput().isEmpty()) {
      // Send the replies now, so that background work does not delay them.
      endRound();
    }
    slices.run(clock);
    if (dispatcher.hasReady()) {
      // Expiry or a task from another thread may have made a blocked client's key ready.
      runner.serveReady();
    }
    if (slices.hasWork() || pauses.forDisk() != Held.NOTHING || !room) {
      ticks.active(now);
    }
    if (ticks.isDue(now)) {
      tick(now);
    }
    endRound();
    // Last, because a tick may end a pause, and the end of the round a WAITAOF.
    moreWork = scheduler.hasReleased() || (room && scheduler.hasDeferred());
    long ended = environment.nanoTime();
    long clientNanos = turns.takeClientNanos();
    rounds.ranCommands(clientNanos);
    rounds.ended(ended - now);
    slices.endRound(ended, clientNanos);
    return ended;
  }

  private void tick(long now) {
    // Unpin this thread from its core, or a process started by a periodic job would be pinned too.
    ring.affinity().refresh();
    pauses.expire(clock.getAsLong());
    if (!pauses.isPaused(clock.getAsLong())) {
      dispatcher.waiters().tickKeyWaits();
    }
    ticks.run(now, clock);
  }

  private long nextWake(long now, boolean room) {
    long nextTick = ticks.dueNanos();
    if (gate.order().holdsReads()) {
      nextTick = Math.min(nextTick, now + ReadHold.CHECK_NANOS);
    }
    long slicePauseNanos = slices.pauseNanos();
    if (slicePauseNanos >= 0) {
      return now + Math.min(slicePauseNanos, FINE_TICK_NANOS);
    }
    if (!room || pauses.forDisk() != Held.NOTHING) {
      return Math.min(nextTick, now + FINE_TICK_NANOS);
    }
    long deadline = clients.firstDeadlineMillis();
    if (deadline == Long.MAX_VALUE) {
      return nextTick;
    }
    long left =
        Math.clamp(deadline - clock.getAsLong(), 1, Ticks.IDLE_PERIOD_NANOS / FINE_TICK_NANOS);
    return Math.min(nextTick, now + left * FINE_TICK_NANOS);
  }

  /** Pauses or resumes writers as the disk's lag changes. Resumed writers run before new ones. */
  private void applyBackPressure(long nowNanos) {
    Held before = pauses.forDisk();
    Held held = backPressure.held(nowNanos);
    pauses.forDisk(held);
    if (held.compareTo(before) >= 0) {
      return;
    }

    while (turns.runReleased()) {
      // Recheck the disk's lag after resuming each client. Thousands of clients may be waiting, and
      // their combined writes could overload the disk again.
      Held next = backPressure.held(environment.nanoTime());
      if (next.compareTo(pauses.forDisk()) > 0) {
        pauses.forDisk(next);
      }
    }
  }

  /**
   * Serves other clients during a slow script. Runs the request batches already dequeued, then a
   * bounded number of new batches.
   *
   * @param running the script's caller, whose incomplete reply is not sent
   * @param refusal the error reply for commands that are not allowed during a script
   */
  public void serveOthers(Client running, String refusal) {
    ring.affinity().release();
    ring.runConnections();
    gate.release();
    runner.duringScript(refusal);
    try {
      turns.runOutsideRound();
    } finally {
      runner.returnToRound();
    }
    List<Client> withOutput = clients.withOutput();
    boolean pending = withOutput.remove(running);
    output.sendAndPublish();
    if (pending) {
      withOutput.add(running);
    }
    network.run();
  }

  /**
   * Serves clients while this thread loads the dataset at startup. Each call runs a bounded number
   * of request batches, and the {@link Gatekeeper}s decide which commands are allowed. Background
   * and periodic jobs are skipped, because they could see a partly loaded key.
   *
   * @return whether more requests are waiting
   */
  public boolean serveBetweenKeys() {
    clock.refresh();
    ring.runControl();
    gate.release();
    runner.duringLoading();
    turns.runOutsideRound();
    turns.runAllReleased();
    runner.returnToRound();
    endRound();
    // No client reads a key before the load ends, so its changes need not be recorded one by one.
    changes.changedAll();
    return ring.hasBatch();
  }

  private void endRound() {
    dispatcher.flushEffects();
    gate.settle(changes);
    roundEnd.run();
    // Release held replies again, because a replica's ACK may just have committed more writes.
    gate.release();
    output.sendAndPublish();
    backPressure.published();
    network.run();
  }
}

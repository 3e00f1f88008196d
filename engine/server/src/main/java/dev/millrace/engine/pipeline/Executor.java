package dev.millrace.engine.pipeline;

import dev.millrace.backlog.Check;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.Hold;
import dev.millrace.engine.command.KeyAttempt;
import dev.millrace.engine.command.KeyWait;
import dev.millrace.engine.command.KeyWaiters;
import dev.millrace.engine.command.Pauses;
import dev.millrace.engine.command.Pauses.Held;
import dev.millrace.engine.command.Pauses.Reason;
import dev.millrace.engine.command.Preparation;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.net.RequestBatch;
import dev.millrace.engine.pipeline.Slices.Turn;
import dev.millrace.engine.protocol.ProtocolError;
import dev.millrace.engine.protocol.Request;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The single thread that runs every command. Each loop iteration ("round") runs the request batches
 * from the I/O threads, resumes waiting clients, and lets {@link Slices} run background tasks. The
 * round then publishes its writes to the replication stream and flushes each connection's replies
 * once.
 *
 * <p>Nothing here waits for a file, a socket or a lock (law L6). When the disk is too far behind,
 * {@link BackPressure} pauses each client at its next write (law L7). Clients that do not write
 * continue.
 *
 * <p>Owned by: executor thread.
 */
public final class Executor implements Runnable {
  private static final int BATCHES_PER_ROUND = 64;

  /** Commands with at most this many arguments do not benefit from prefetching their keys. */
  private static final int FEW_ARGUMENTS = 4;

  /**
   * A loop iteration ends and sends its replies after this many commands. I/O threads and clients
   * can then work in parallel with the next iteration.
   */
  private static final int COMMANDS_PER_ROUND = 256;

  /**
   * After this time a round defers its remaining commands to the next one, in their order.
   * Background tasks then get their shares without one long wait for requests.
   */
  private static final long ROUND_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(10);

  private static final long FINE_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final Environment environment;
  private final RequestRing ring;
  private final Dispatcher dispatcher;
  private final InternalErrors internalErrors;
  private final Clients clients;
  private final Pauses pauses;
  private final ReplicationStream stream;
  private final ReplyGate gate;
  private final Clock clock;
  private final FlowControl flow;
  private final RoundOutput output;
  private final BackPressure backPressure;
  private final Runnable network;
  private final LookAhead lookAhead;
  private final RoundStatistics rounds;
  private final Request request = new Request();
  private final Request busyRequest = new Request();
  private final KeyWaiters.Server server = this::serve;
  private final @Nullable RequestBatch[] taken = new @Nullable RequestBatch[BATCHES_PER_ROUND];

  /** The clients whose batches did not fit into a round. Each is here at most once. */
  private final ArrayDeque<Client> deferred = new ArrayDeque<>();

  private long roundStartNanos;

  /** The time that clients' commands have taken in this round. */
  private long clientNanos;

  private int takenCount;
  private int takenNext;
  private @Nullable String busyError;
  private boolean betweenKeys;
  private boolean moreWork;

  private Ticks ticks = new Ticks(List.of(), () -> false);
  private Slices slices = new Slices(_ -> false, List.of(), () -> 0);
  private Runnable roundEnd = () -> {};
  private volatile boolean stopped;

  /**
   * Creates the executor.
   *
   * @param keyspace used for prefetching
   */
  public Executor(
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
    this.internalErrors = dispatcher.internalErrors();
    this.rounds = dispatcher.statistics().rounds();
    this.clients = clients;
    this.pauses = clients.pauses();
    this.stream = stream;
    this.gate = replies.gate();
    this.clock = clock;
    this.lookAhead = new LookAhead(keyspace);
    this.flow = new FlowControl(ring, clients, replies.bound(), clock);
    this.output = new RoundOutput(dispatcher, clients, stream, gate, flow);
    this.backPressure = backPressure;
    this.network = replies.wakeLoops();
    dispatcher.streams().serveReadyKeysBy(this::serveReady);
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
    roundStartNanos = now;
    Turn turn = slices.beginRound(now);
    // The master's commands also arrive as tasks of the ring.
    if (turn != Turn.TASKS) {
      ring.runControl();
      slices.workedSince(now);
    }
    gate.release();
    if (room) {
      applyBackPressure(now);
      if (turn == Turn.CLIENTS) {
        takeBatches(now);
      }
    }
    clients.expireBlocked(clock.getAsLong());
    if (turn == Turn.CLIENTS) {
      resumeClients();
    }
    if (slices.hasWork() && !clients.withOutput().isEmpty()) {
      // Send the replies now, so that background work does not delay them.
      endRound();
    }
    slices.run(clock);
    if (dispatcher.hasReady()) {
      // Expiry or a task from another thread may have made a blocked client's key ready.
      serveReady();
    }
    if (slices.hasWork() || pauses.forDisk() != Held.NOTHING || !room) {
      ticks.active(now);
    }
    if (ticks.isDue(now)) {
      tick(now);
    }
    // After the tick, which may have ended a pause.
    moreWork = clients.hasRunnable() || (room && !deferred.isEmpty());
    endRound();
    long ended = environment.nanoTime();
    rounds.ranCommands(clientNanos);
    rounds.ended(ended - now);
    slices.endRound(ended, clientNanos);
    clientNanos = 0;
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
    long nextTick = gate.order().nextCheck(ticks.dueNanos());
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

    for (Client client = clients.pollRunnable(); client != null; client = clients.pollRunnable()) {
      resume(client);
      // Recheck the disk's lag after resuming each client. Thousands of clients may be waiting, and
      // their combined writes could overload the disk again.
      Held next = backPressure.held(environment.nanoTime());
      if (next.compareTo(pauses.forDisk()) > 0) {
        pauses.forDisk(next);
      }
    }
  }

  private void takeBatches(long startNanos) {
    long at = deferred.isEmpty() ? startNanos : runDeferred(startNanos);
    // Behind deferred clients the whole ring is read, or a replica's ACK would wait for all of
    // them while the periodic jobs time that replica out.
    do {
      pollBatches();
      if (takenCount > 0) {
        ticks.active(startNanos);
      }
      if (deferred.isEmpty()) {
        lookAhead(takenCount);
      }
      at = runTaken(at);
      ring.release();
    } while (takenCount > 0 && !deferred.isEmpty());
    clientNanos += at - startNanos;
  }

  private long runDeferred(long startNanos) {
    ticks.active(startNanos);
    long at = startNanos;
    int commands = 0;
    while (!deferred.isEmpty() && commands < COMMANDS_PER_ROUND && !isRoundOver(at)) {
      Client client = deferred.remove();
      RequestBatch batch = client.batch();
      if (batch != null) {
        commands += batch.count() - client.nextCommand();
        at = runBatch(client, at);
      }
      if (client.equals(deferred.peekLast())) {
        // The rest of its batch keeps its place.
        deferred.addFirst(deferred.removeLast());
      }
    }
    return at;
  }

  private boolean isRoundOver(long nowNanos) {
    return nowNanos - roundStartNanos > ROUND_NANOS_MAX && busyError == null && !betweenKeys;
  }

  private static boolean isReplica(Client client) {
    return client.replyMode() == Client.ReplyMode.STREAM;
  }

  private void pollBatches() {
    takenCount = 0;
    takenNext = 0;
    int commands = 0;
    for (RequestBatch batch = ring.poll(); batch != null; batch = ring.poll()) {
      taken[takenCount] = batch;
      takenCount++;
      commands += batch.count();
      if (takenCount == BATCHES_PER_ROUND || commands >= COMMANDS_PER_ROUND) {
        break;
      }
    }
    rounds.took(takenCount, commands);
  }

  private long runTaken(long startNanos) {
    long at = startNanos;
    while (takenNext < takenCount) {
      RequestBatch batch = batchTaken(takenNext);
      taken[takenNext] = null;
      takenNext++;
      Client client = clientOf(batch);
      if (deferred.isEmpty() || isReplica(client)) {
        at = runBatch(client, at);
      } else {
        deferred.add(client);
      }
    }
    return at;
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
    busyError = refusal;
    try {
      while (!deferred.isEmpty()) {
        runDeferred(environment.nanoTime());
      }
      runTaken(environment.nanoTime());
      pollBatches();
      runTaken(environment.nanoTime());
      ring.release();
    } finally {
      busyError = null;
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
   */
  public void serveBetweenKeys() {
    clock.refresh();
    ring.runControl();
    gate.release();
    pollBatches();
    betweenKeys = true;
    runTaken(environment.nanoTime());
    betweenKeys = false;
    ring.release();
    endRound();
  }

  /**
   * Prefetches data for the first {@link LookAhead#GROUP} commands of every batch. Short batches
   * need no further prefetching.
   */
  private void lookAhead(int count) {
    if (count == 1 && batchTaken(0).count() == 1) {
      return;
    }
    for (int i = 0; i < count; i++) {
      lookAhead.loadBuckets(batchTaken(i), 0, databaseOf(batchTaken(i)));
    }
    for (int i = 0; i < count; i++) {
      lookAhead.loadEntries(batchTaken(i), 0, databaseOf(batchTaken(i)));
    }
    lookAhead.endEntries();
    for (int i = 0; i < count; i++) {
      lookAhead.loadMembers(batchTaken(i), 0, databaseOf(batchTaken(i)));
    }
    lookAhead.endMembers();
  }

  private RequestBatch batchTaken(int i) {
    return Objects.requireNonNull(taken[i]);
  }

  private static int databaseOf(RequestBatch batch) {
    Client client = (Client) batch.connection().attachment();
    return client == null ? 0 : client.database();
  }

  private Client clientOf(RequestBatch batch) {
    Client client = (Client) batch.connection().attachment();
    if (client == null) {
      // The connection is so new that its registration is still queued. Register it now.
      ring.runConnections();
      client = (Client) batch.connection().attachment();
    }
    Check.that(client != null, "a batch of a connection nobody announced");
    Client known = Objects.requireNonNull(client);
    known.batch(batch);
    return known;
  }

  private void resumeClients() {
    for (Client client = clients.pollRunnable(); client != null; client = clients.pollRunnable()) {
      resume(client);
    }
  }

  private void resume(Client client) {
    if (client.batch() != null && !client.isBlocked() && !client.isSuspended()) {
      long start = environment.nanoTime();
      clientNanos += runBatch(client, start) - start;
    }
  }

  private long runBatch(Client client, long startNanos) {
    RequestBatch batch = client.batch();
    assert batch != null;
    long at = startNanos;
    long nowMillis = clock.getAsLong();
    clients.wrote(client);
    while (client.nextCommand() < batch.count() && !client.isClosing()) {
      if (flow.mustPause(client)) {
        return at;
      }
      if (isRoundOver(at) && !isReplica(client)) {
        deferred.add(client);
        return at;
      }
      int next = client.nextCommand();
      if (next % LookAhead.GROUP == 0 && batch.count() > LookAhead.GROUP) {
        lookAhead.advance(batch, next, client.database());
      }
      // A busy script still uses 'request', so other clients' commands use 'busyRequest'.
      Request current = busyError == null ? request : busyRequest;
      batch.select(next, current);
      Command command = (Command) current.command();
      long mark = client.reply().bytesPending();
      long errors = client.reply().errors();
      long edits = internalErrors.edits();
      try {
        Reason wait = pauses.of(client, current, command, nowMillis);
        boolean paused = wait != Reason.NONE;
        if (paused && !refuses(wait, client, current, nowMillis)) {
          pauses.suspend(client);
          return at;
        }
        if (!paused && command != null && mustPrepare(client, current, command)) {
          return at;
        }
        if (current.argc() > FEW_ARGUMENTS && command != null) {
          loadKeys(client, current, command);
        }
        client.nextCommand(next + 1);
        long offset = stream.offset();
        at = paused ? at : dispatch(client, current, nowMillis, at);
        if (stream.offset() != offset) {
          client.wroteUpTo(stream.offset());
        }
      } catch (RuntimeException | Error e) {
        if (!internalErrors.contain(e, client, edits, mark)) {
          throw e;
        }
      }
      if (client.isBlocked()) {
        return at;
      }
      if (client.dropsReplies()) {
        output.drop(client, current, mark, errors);
      }
      client.afterCommand();
      if (busyError == null && dispatcher.hasReady()) {
        serveReady();
        at = environment.nanoTime();
        // Serving has advanced the clock, and a timeout must not start before that time.
        nowMillis = clock.getAsLong();
      }
    }
    ProtocolError error = batch.error();
    if (error != null && !client.isClosing()) {
      dispatcher.statistics().protocolError(error);
      error.writeTo(client.reply());
      client.closeAfterReply();
    }
    return at;
  }

  private void loadKeys(Client client, Request current, Command command) {
    if (command.lastKey() == -1 && !betweenKeys) {
      lookAhead.loadKeys(current, command, client.database());
    }
  }

  private long dispatch(Client client, Request current, long nowMillis, long startNanos) {
    String refusal = busyError;
    return refusal == null
        ? dispatcher.dispatch(client, current, nowMillis, startNanos)
        : dispatcher.dispatchInScript(client, current, nowMillis, startNanos, refusal);
  }

  private void serveReady() {
    // Refresh the clock: a ready key may have expired while the previous command ran.
    clock.refresh();
    dispatcher.waiters().serveReady(server);
  }

  private boolean serve(Client client, KeyWait wait, KeyAttempt attempt, int argument) {
    if (pauses.migratingKeys().delaysBlocked(client, wait)) {
      return false;
    }
    long offset = stream.offset();
    boolean answered =
        dispatcher.waiters().serve(client, wait, attempt, argument, clock.getAsLong());
    if (stream.offset() != offset) {
      client.wroteUpTo(stream.offset());
    }
    return answered;
  }

  /**
   * Checks a command before it is paused, so that an invalid one fails at once. Returns true if the
   * command was rejected.
   */
  private boolean refuses(Reason wait, Client client, Request request, long nowMillis) {
    // Do not validate a command while MIGRATE is moving its key. If the key has expired here, the
    // client would get an ASK redirect before the key has reached the target node.
    return busyError == null
        && wait != Reason.MIGRATE
        && dispatcher.refuses(client, request, nowMillis);
  }

  /**
   * Suspends the client until the command's {@link Preparation} is done. Never suspends during
   * loading, because the executor loop is not yet running to resume the client.
   */
  private boolean mustPrepare(Client client, Request request, Command command) {
    Preparation needed = command.preparation(request);
    if (needed == null || betweenKeys || needed.isDone()) {
      return false;
    }
    clients.suspend(client, Hold.PREPARATION);
    needed.whenDone(() -> ring.submit(() -> clients.resume(client)));
    return true;
  }

  private void endRound() {
    dispatcher.flushEffects();
    roundEnd.run();
    // Release held replies again, because a replica's ACK may just have committed more writes.
    gate.release();
    output.sendAndPublish();
    backPressure.published();
    network.run();
  }

  /** Hands a disconnected client's request batch back to its connection. Executor thread. */
  public static void abandon(Client client) {
    RequestBatch batch = client.batch();
    client.closeAfterReply();
    client.batch(null);
    if (batch != null) {
      client.reply().flush(batch, false);
    }
  }
}

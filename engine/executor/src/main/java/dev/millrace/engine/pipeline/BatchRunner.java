package dev.millrace.engine.pipeline;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.ClientScheduler;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.KeyAttempt;
import dev.millrace.engine.command.KeyWait;
import dev.millrace.engine.command.KeyWaiters;
import dev.millrace.engine.command.Pauses;
import dev.millrace.engine.command.Pauses.Reason;
import dev.millrace.engine.command.Preparation;
import dev.millrace.engine.command.RunState;
import dev.millrace.engine.net.RequestBatch;
import dev.millrace.engine.protocol.ProtocolError;
import dev.millrace.engine.protocol.Request;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs the commands of one client's batch, until the batch ends, the client must wait, or the round
 * is out of time. After each command it serves the blocked clients whose keys are ready.
 *
 * <p>Owned by: executor thread.
 */
final class BatchRunner {
  /** Commands with at most this many arguments do not benefit from prefetching their keys. */
  private static final int FEW_ARGUMENTS = 4;

  /**
   * After this time a round defers its remaining commands to the next one, in their order.
   * Background tasks then get their shares without one long wait for requests.
   */
  private static final long ROUND_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(10);

  /** What the executor is doing while it runs commands. Only a round has a time limit. */
  private enum Occasion {
    ROUND,
    SLOW_SCRIPT,
    LOADING
  }

  private final Environment environment;
  private final RequestRing ring;
  private final Dispatcher dispatcher;
  private final InternalErrors internalErrors;
  private final Clients clients;
  private final ClientScheduler scheduler;
  private final Pauses pauses;
  private final ReplicationStream stream;
  private final Clock clock;
  private final RoundOutput output;
  private final FlowControl flow;
  private final LookAhead lookAhead;
  private final Request request = new Request();

  /** A slow script still uses {@link #request}, so other clients' commands use this one. */
  private final Request busyRequest = new Request();

  private final KeyWaiters.Server server = this::serve;
  private Occasion occasion = Occasion.ROUND;
  private String busyError = "";
  private long roundStartNanos;

  BatchRunner(
      RequestRing ring,
      Dispatcher dispatcher,
      Clients clients,
      ReplicationStream stream,
      Clock clock,
      RoundOutput output,
      LookAhead lookAhead) {
    this.environment = ring.environment();
    this.ring = ring;
    this.dispatcher = dispatcher;
    this.internalErrors = dispatcher.internalErrors();
    this.clients = clients;
    this.scheduler = clients.scheduler();
    this.pauses = clients.pauses();
    this.stream = stream;
    this.clock = clock;
    this.output = output;
    this.flow = output.flow();
    this.lookAhead = lookAhead;
  }

  void beginRound(long nowNanos) {
    roundStartNanos = nowNanos;
  }

  /** Until {@link #returnToRound}, commands that are not allowed in a script get this error. */
  void duringScript(String refusal) {
    occasion = Occasion.SLOW_SCRIPT;
    busyError = refusal;
  }

  /** Until {@link #returnToRound}, the dataset may hold a partly loaded key. */
  void duringLoading() {
    occasion = Occasion.LOADING;
  }

  void returnToRound() {
    occasion = Occasion.ROUND;
  }

  boolean isRoundOver(long nowNanos) {
    return nowNanos - roundStartNanos > ROUND_NANOS_MAX && occasion == Occasion.ROUND;
  }

  /**
   * Runs the commands of a {@link RunState#RUNNING} client. It is still in that state afterwards
   * only if the round is out of time, and the caller must then defer it.
   *
   * @return the time at which the last command ended
   */
  long run(Client client, long startNanos) {
    RequestBatch batch = Objects.requireNonNull(client.batch());
    long at = startNanos;
    long nowMillis = clock.getAsLong();
    clients.wrote(client);
    while (client.isRunning() && client.nextCommand() < batch.count() && !client.isClosing()) {
      if (flow.mustPause(client)) {
        break;
      }
      if (isRoundOver(at) && !client.isReplica()) {
        return at;
      }
      at = runNext(client, batch, nowMillis, at);
      if (occasion != Occasion.SLOW_SCRIPT && dispatcher.hasReady()) {
        serveReady();
        at = environment.nanoTime();
        // Serving has advanced the clock, and a timeout must not start before that time.
        nowMillis = clock.getAsLong();
      }
    }
    if (client.isRunning()) {
      finish(client, batch.error());
    }
    return at;
  }

  /** Runs or refuses the client's next command, or makes the client wait before it. */
  private long runNext(Client client, RequestBatch batch, long nowMillis, long startNanos) {
    int next = client.nextCommand();
    if (next % LookAhead.GROUP == 0 && batch.count() > LookAhead.GROUP) {
      lookAhead.advance(batch, next, client.database());
    }
    Request current = occasion == Occasion.SLOW_SCRIPT ? busyRequest : request;
    batch.select(next, current);
    Command command = (Command) current.command();
    long mark = client.reply().bytesPending();
    long errors = client.reply().errors();
    long edits = internalErrors.edits();
    long at = startNanos;
    try {
      Reason wait = pauses.of(client, current, command, nowMillis);
      boolean paused = wait != Reason.NONE;
      if (paused && !refuses(wait, client, current, nowMillis)) {
        scheduler.suspend(client, RunState.PAUSED);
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
    // For a command that has blocked, Clients.unblock does this.
    if (client.isRunning()) {
      if (client.dropsReplies()) {
        output.drop(client, current, mark, errors);
      }
      client.afterCommand();
    }
    return at;
  }

  private void finish(Client client, @Nullable ProtocolError error) {
    if (error != null && !client.isClosing()) {
      dispatcher.statistics().protocolError(error);
      error.writeTo(client.reply());
      client.closeAfterReply();
    }
    scheduler.finish(client);
  }

  private void loadKeys(Client client, Request current, Command command) {
    if (command.lastKey() == -1 && occasion != Occasion.LOADING) {
      lookAhead.loadKeys(current, command, client.database());
    }
  }

  private long dispatch(Client client, Request current, long nowMillis, long startNanos) {
    return occasion == Occasion.SLOW_SCRIPT
        ? dispatcher.dispatchInScript(client, current, nowMillis, startNanos, busyError)
        : dispatcher.dispatch(client, current, nowMillis, startNanos);
  }

  /**
   * Checks a command before it is paused, so that an invalid one fails at once. Returns true if the
   * command was rejected.
   */
  private boolean refuses(Reason wait, Client client, Request request, long nowMillis) {
    // Do not validate a command while MIGRATE is moving its key. If the key has expired here, the
    // client would get an ASK redirect before the key has reached the target node. A command whose
    // slot is arriving would be sent back to the node that has just sent it here.
    return occasion != Occasion.SLOW_SCRIPT
        && wait != Reason.MIGRATE
        && wait != Reason.SLOT_ARRIVAL
        && dispatcher.refuses(client, request, nowMillis);
  }

  /**
   * Suspends the client until the command's {@link Preparation} is done. Never suspends during
   * loading, so that a refusal comes at once.
   */
  private boolean mustPrepare(Client client, Request request, Command command) {
    Preparation needed = command.preparation(request);
    if (needed == null || occasion == Occasion.LOADING || needed.isDone()) {
      return false;
    }
    scheduler.suspend(client, RunState.PREPARING);
    needed.whenDone(() -> ring.submit(() -> scheduler.release(client, RunState.PREPARING)));
    return true;
  }

  /** Serves the clients that are blocked on keys which have become ready. */
  void serveReady() {
    // Refresh the clock: a ready key may have expired while the previous command ran.
    clock.refresh();
    dispatcher.waiters().serveReady(server);
  }

  private boolean serve(Client client, KeyWait wait, KeyAttempt attempt, int argument) {
    // A killed client stays blocked until its event loop has closed it, and would lose its element.
    if (client.isClosing() || pauses.migratingKeys().delaysBlocked(client, wait)) {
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
}

package dev.millrace.engine.pipeline;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.KeyWait;
import dev.millrace.engine.command.MigrationLabel;
import dev.millrace.engine.command.Refusal;
import dev.millrace.engine.command.Route;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.command.Transaction;
import dev.millrace.engine.command.TransactionQueues;
import dev.millrace.engine.command.UnsentReplies;
import dev.millrace.engine.command.script.ScriptRunner;
import dev.millrace.engine.command.transaction.TransactionRunner;
import dev.millrace.engine.keyspace.LazyFree;
import dev.millrace.engine.keyspace.RecentChanges;
import dev.millrace.engine.memory.MemoryRefusedError;
import dev.millrace.engine.pipeline.Gatekeeper.Context;
import dev.millrace.engine.protocol.Request;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Checks and runs a decoded request. It finds the command, checks its arity, asks {@link
 * Admission}, and then queues or runs it. The command's writes enter the replication stream
 * atomically.
 *
 * <p>This class is the hot path. {@link ErrorReplies} replies to a command that is rejected or
 * fails. Commands that do not come directly from a client are run by {@link TransactionDispatch}
 * (EXEC), {@link ScriptDispatch} (scripts), {@link StreamDispatch} (replication) and {@link
 * WaiterDispatch} (blocked on a key).
 *
 * <p>Owned by: executor thread.
 */
public final class Dispatcher implements AutoCloseable {
  private final Environment environment;
  private final Call call;
  private final LazyFree garbage;
  private final RecentChanges recent;
  private final Effects effects;
  private final Effects.Sink sink;
  private final Admission admission;
  private final CallObserver[] observers;
  private final Statistics statistics;
  private final UnexpectedErrors unexpectedErrors;
  private final ErrorReplies errors;
  private final InternalErrors internalErrors;
  private final WaiterDispatch waiters;
  private final TransactionDispatch transactions;
  private final ScriptDispatch scripts;
  private final StreamDispatch streams;
  private final TransactionQueues queues = new TransactionQueues();

  private long runningSinceNanos;

  private UnitEnd unitEnd = client -> {};

  /**
   * Notified after each command or transaction, once its writes are in the replication stream and
   * its reply is buffered.
   */
  @FunctionalInterface
  public interface UnitEnd {
    /** Called after each top-level command of a client, even a rejected or queued command. */
    void ended(Client client);
  }

  /**
   * Creates a dispatcher that passes {@code call} to command handlers. The writes of each finished
   * command or transaction go to {@code sink}.
   */
  public Dispatcher(
      Environment environment,
      Call call,
      Effects effects,
      Effects.Sink sink,
      Statistics statistics,
      List<Gatekeeper> gatekeepers,
      List<CallObserver> observers) {
    this.environment = environment;
    this.call = call;
    this.garbage = call.keyspace().lazyFree();
    this.recent = call.keyspace().recentChanges();
    this.effects = effects;
    this.sink = sink;
    this.statistics = statistics;
    this.unexpectedErrors = new UnexpectedErrors(statistics);
    this.admission = new Admission(call, gatekeepers);
    this.observers = observers.toArray(new CallObserver[0]);
    this.errors = new ErrorReplies(environment, call, statistics, this.observers);
    this.internalErrors = new InternalErrors(this, call, effects, errors);
    this.waiters = new WaiterDispatch(environment, this, call, effects, sink, errors);
    this.transactions = new TransactionDispatch(this, effects, sink, errors);
    this.streams = new StreamDispatch(environment, this, call, effects);
    this.scripts = new ScriptDispatch(environment, this, effects, statistics, this.observers);
  }

  /**
   * Runs, queues or refuses one command.
   *
   * @param startNanos the command's start time
   * @return the command's end time, by {@code System.nanoTime()}
   */
  public long dispatch(Client client, Request request, long nowMillis, long startNanos) {
    call.current(client);
    if (!admission.isBusy()) {
      statistics.unitBegun();
      garbage.beginCommand();
    }
    long replyMark = client.reply().bytesPending();
    long endNanos = startNanos;
    try {
      endNanos = dispatchOne(client, request, nowMillis, startNanos);
    } catch (MemoryRefusedError error) {
      // Allocation failed before the command ran, while checking or queueing it.
      client.transaction().abort();
      errors.failed(client, replyMark, error);
    }
    endUnit(client);
    return endNanos;
  }

  /** Called after a client's top-level command, and after each attempt to resume a blocked one. */
  void endUnit(Client client) {
    unitEnd.ended(client);
    call.current(null);
  }

  /**
   * Runs the admission checks on a command that is about to be paused. As in Redis, an invalid
   * command is rejected at once instead of waiting.
   *
   * @return true if the command was rejected; otherwise it is checked again at dispatch
   */
  boolean refuses(Client client, Request request, long nowMillis) {
    call.current(client);
    boolean asking = client.isAsking();
    boolean refused;
    try {
      refused = admit(client, request, nowMillis) == null;
    } catch (MemoryRefusedError error) {
      refused = false;
    }
    if (refused) {
      unitEnd.ended(client);
    } else {
      // The hash slot check in admit() cleared the client's ASKING flag. Restore the flag, because
      // the command is about to be paused and is checked again when it resumes.
      client.asking(asking);
    }
    call.current(null);
    return refused;
  }

  /**
   * Returns the request's command if it may run; otherwise writes an error reply and returns null.
   */
  private @Nullable Command admit(Client client, Request request, long nowMillis) {
    Command command = resolve(client, request);
    if (command == null) {
      return null;
    }
    client.interacted(nowMillis, command);
    Refusal refusal = admission.check(Route.CLIENT, client, request, command);
    if (refusal == null) {
      return command;
    }
    if (refusal.check() == Refusal.Check.SLOT) {
      errors.redirect(client, command, refusal.text());
    } else {
      errors.refuse(client, request, command, refusal.text());
    }
    return null;
  }

  private long dispatchOne(Client client, Request request, long nowMillis, long startNanos) {
    Command command = admit(client, request, nowMillis);
    if (command == null) {
      return startNanos;
    }
    Transaction transaction = client.transaction();
    if (transaction.isOpen()
        && !command.has(CommandFlag.NO_MULTI)
        && !command.has(Trait.NEVER_QUEUED)) {
      if (transaction.hasRoomFor(request) || client.isMasterOrInternal()) {
        transaction.queue(request, command.resolveFlags(request), queues);
        client.reply().queued();
      } else {
        errors.refuse(client, request, command, "ERR transaction is too large: more than 1 GB");
      }
      return startNanos;
    }
    long endNanos = run(client, request, command, nowMillis, startNanos);
    if (!admission.isBusy()) {
      effects.flushTo(sink);
    }
    return endNanos;
  }

  /**
   * Runs {@code work}, which dispatches the commands of a slot migration. The writes of those
   * commands enter the replication stream atomically.
   */
  public void asMigration(MigrationLabel label, Client client, Runnable work) {
    UnitEnd listener = unitEnd;
    unitEnd = _ -> {};
    try {
      effects.withLabel(label, sink, work);
    } finally {
      unitEnd = listener;
      listener.ended(client);
    }
  }

  /** Tracks error replies to a master or a replica. */
  public UnexpectedErrors unexpectedErrors() {
    return unexpectedErrors;
  }

  /** Sets the ACL check. Only during startup. */
  public void checkAccess(AccessCheck check) {
    admission.access(check);
  }

  /** Sets the cluster slot check. Only during startup. */
  public void checkSlots(SlotCheck check) {
    admission.slots(check);
  }

  /** Sets the listener that is called after each command or transaction. Only during startup. */
  public void atUnitEnd(UnitEnd listener) {
    this.unitEnd = listener;
  }

  /**
   * Dispatches another client's command while a slow script is running. Does not propagate the
   * writes that the script has made so far.
   *
   * @param refusal the error reply if the command is not allowed during a script
   */
  public long dispatchInScript(
      Client client, Request request, long nowMillis, long startNanos, String refusal) {
    Call.SavedState script = call.saveState();
    Client caller = call.current();
    admission.busy(refusal);
    try {
      return dispatch(client, request, nowMillis, startNanos);
    } finally {
      admission.busy(null);
      call.current(caller);
      call.restoreState(script);
    }
  }

  private @Nullable Command resolve(Client client, Request request) {
    Command command = (Command) request.command();
    if (command == null) {
      errors.unknownCommand(client, request);
      return null;
    }
    if (command.isContainer() && request.argc() > 1) {
      Command child = command.subcommand(request);
      if (child == null) {
        errors.unknownSubcommand(client, request, command);
        return null;
      }
      command = child;
    }
    if (!command.accepts(request.argc())
        && !(client.isMasterOrInternal() && Unsupported.hasValidArity(command, request))) {
      errors.refuse(
          client,
          request,
          command,
          "ERR wrong number of arguments for '" + command.fullName() + "' command");
      return null;
    }
    return command;
  }

  /**
   * Runs a command that has passed all checks. Returns the command's end time, by {@code
   * System.nanoTime()}.
   */
  long run(Client client, Request request, Command command, long nowMillis, long startNanos) {
    CommandHandler handler = command.handler();
    assert handler != null;
    statistics.commandStarted();
    runningSinceNanos = startNanos;
    if (command.feedsMonitorFirst()) {
      for (CallObserver observer : observers) {
        observer.begins(client, request, command);
      }
    }
    boolean failed = invokeHandler(client, request, command, handler, nowMillis);
    client.countCommand();
    long endNanos =
        streams.isInBulk()
            ? streams.endNanos(request, command, startNanos)
            : environment.nanoTime();
    if (client.blocker() instanceof KeyWait wait) {
      wait.spent(endNanos - startNanos);
      if (call.repliesAsRedis70()) {
        // For the command statistics, Redis 7.0 counts a call as soon as it blocks. Later versions
        // count the call when it ends.
        wait.countCall();
      }
      for (CallObserver observer : observers) {
        observer.blocked(client, request, command);
      }
      return endNanos;
    }
    command.statistics().ran(endNanos - startNanos, failed);
    ended(client, request, command, endNanos - startNanos);
    return endNanos;
  }

  /**
   * Invokes a command's handler. Every command goes through this method, whether a client sent it,
   * a script called it, or it resumes after blocking.
   *
   * @return whether the command failed
   */
  boolean invokeHandler(
      Client client, Request request, Command command, CommandHandler handler, long nowMillis) {
    call.begin(client, request, command, nowMillis);
    if (command.touchesData() && command.has(CommandFlag.PUBSUB)) {
      client.unsent().published();
    } else if (command.touchesData()) {
      client.unsent().sawData(true);
    }
    boolean failed;
    long errorsBefore = client.reply().errors();
    long replyMark = client.reply().bytesPending();
    long edits = internalErrors.edits();
    int effectsBefore = effects.count();
    long allocated = garbage.allocationMark();
    long seenByOuter = recent.takeSeenOffset();
    recent.ignore(command.has(CommandFlag.READONLY));
    try {
      handler.run(call);
      // Errors inside EXEC are counted against the individual commands.
      failed = client.reply().errors() != errorsBefore && !command.has(Trait.RUNS_QUEUE);
    } catch (CommandError | MemoryRefusedError error) {
      internalErrors.requireWhole(error, client, command, edits);
      failed = true;
      errors.failed(client, replyMark, error);
      streams.failed(client, request, command, error);
    }
    call.replyBytes(client.reply().bytesPending() - replyMark);
    // In a script, the current client is its caller.
    UnsentReplies unsent = Objects.requireNonNullElse(call.current(), client).unsent();
    if (countsAsWrite(client, command, effects.count() > effectsBefore)) {
      unsent.ranWrite();
    }
    unsent.shows(recent.takeSeenOffset());
    recent.saw(seenByOuter);
    recent.ignore(false);
    call.end();
    garbage.payForAllocations(allocated);
    return failed;
  }

  /** A command that waits for a key has acknowledged nothing, unless it has changed something. */
  private boolean countsAsWrite(Client client, Command command, boolean hasEffects) {
    if (call.changes() > 0) {
      return !command.has(CommandFlag.READONLY);
    }
    return command.isWrite() && (hasEffects || !(client.blocker() instanceof KeyWait));
  }

  /** Notifies the observers that a command has finished. */
  void ended(Client client, Request request, Command command, long nanos) {
    for (CallObserver observer : observers) {
      observer.ran(client, request, command, nanos);
    }
  }

  /** Whether a key that clients are blocked on may be ready. */
  public boolean hasReady() {
    return call.waiters().hasReady();
  }

  /** Runs the commands that a client has queued since MULTI. */
  public TransactionRunner transactions() {
    return transactions;
  }

  /** Runs the commands that scripts call. */
  public ScriptRunner scripts() {
    return scripts;
  }

  /** Runs the commands that another server has accepted. */
  public StreamDispatch streams() {
    return streams;
  }

  /** The start time of the latest command. */
  long runningSinceNanos() {
    return runningSinceNanos;
  }

  Statistics statistics() {
    return statistics;
  }

  /** Null outside a cluster. */
  public @Nullable SlotCheck slots() {
    return admission.slots();
  }

  Admission admission() {
    return admission;
  }

  InternalErrors internalErrors() {
    return internalErrors;
  }

  /** Serves the clients that are blocked on keys. */
  WaiterDispatch waiters() {
    return waiters;
  }

  /**
   * Returns the error that every client would get for this command now, whatever its keys: for
   * example, because the cluster is down. Returns null if the command may run.
   */
  public @Nullable String refusalForAll(Command command) {
    SlotCheck slots = slots();
    String outage = slots != null && command.touchesData() ? slots.outage(command.isWrite()) : null;
    return outage != null ? outage : admission.stateError(command, Context.TO_RUN);
  }

  /**
   * Whether a command, such as a script, was abandoned halfway. The dataset then holds partial
   * writes, so nothing more may be propagated or acknowledged. See {@link Effects#seal}.
   */
  boolean isSealed() {
    return effects.isSealed();
  }

  /** Appends changes made outside any command (expiry, eviction) to the replication stream. */
  public void flushEffects() {
    effects.flushEachTo(sink);
  }

  /**
   * Like {@link #flushEffects}, but safe to call just before a command runs. Inside a transaction
   * or script it does nothing and returns false, because flushing would split writes that must be
   * propagated together.
   */
  public boolean flushEffectsSoFar() {
    Client client = call.current();
    boolean insideUnit = client != null && (client.mayNotBlock() || client.runsScript());
    boolean between = !admission.isBusy() && !insideUnit;
    if (between) {
      effects.flushEachTo(sink);
    }
    return between;
  }

  public Environment environment() {
    return environment;
  }

  @Override
  public void close() {
    queues.close();
  }
}

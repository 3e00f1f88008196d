package dev.millrace.engine.pipeline;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.Refusal;
import dev.millrace.engine.command.Route;
import dev.millrace.engine.command.script.ScriptRunner;
import dev.millrace.engine.pipeline.Gatekeeper.Context;
import dev.millrace.engine.protocol.Request;
import org.jspecify.annotations.Nullable;

/**
 * Runs the commands that a script calls.
 *
 * <p>Their writes do not enter the replication stream immediately. They are buffered as part of the
 * enclosing command, such as EVAL. This lets the script exclude writes from replication.
 *
 * <p>ACL and hash slot checks use the client that called the script, not the script's
 * pseudo-client.
 *
 * <p>Owned by: executor thread.
 */
final class ScriptDispatch implements ScriptRunner {
  private final Environment environment;
  private final Dispatcher dispatcher;
  private final Effects effects;
  private final Statistics statistics;
  private final CallObserver[] observers;

  ScriptDispatch(
      Environment environment,
      Dispatcher dispatcher,
      Effects effects,
      Statistics statistics,
      CallObserver[] observers) {
    this.environment = environment;
    this.dispatcher = dispatcher;
    this.effects = effects;
    this.statistics = statistics;
    this.observers = observers;
  }

  @Override
  public @Nullable String refusalToStart(Client caller, Command kind) {
    return caller.isMasterOrInternal()
        ? null
        : dispatcher.admission().stateError(kind, Context.INDIRECTLY);
  }

  @Override
  public @Nullable Refusal check(Route route, Client caller, Request request, Command command) {
    return dispatcher.admission().check(route, caller, request, command);
  }

  @Override
  public void scriptEvicted() {
    statistics.scriptEvicted();
  }

  @Override
  public boolean isInCluster() {
    return dispatcher.slots() != null;
  }

  @Override
  public int slot(Client caller, Request request, Command command) {
    SlotCheck slots = dispatcher.slots();
    return slots == null || caller.isMasterOrInternal() ? -1 : slots.slot(caller, request, command);
  }

  @Override
  public boolean mayRun(Client caller, Request request, Command command) {
    return caller.user().mayDoAll()
        || dispatcher.admission().access().allows(caller, request, command);
  }

  @Override
  public void run(
      Client client, Request request, Command command, long nowMillis, boolean propagate) {
    int mark = effects.count();
    CommandHandler handler = command.handler();
    assert handler != null;
    statistics.commandStarted();
    long startNanos = environment.nanoTime();
    boolean failed = dispatcher.invokeHandler(client, request, command, handler, nowMillis);
    if (!propagate) {
      effects.truncate(mark);
    }
    long nanos = environment.nanoTime() - startNanos;
    command.statistics().ran(nanos, failed);
    for (CallObserver observer : observers) {
      observer.ranInScript(client, request, command, nanos);
    }
  }

  @Override
  public void errorReplied(String error) {
    statistics.errorReplied(error);
  }

  @Override
  public int effects() {
    return effects.count();
  }

  @Override
  public void abandon() {
    effects.seal();
  }
}

package dev.millrace.engine.pipeline;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.KeyAttempt;
import dev.millrace.engine.command.KeyWait;
import dev.millrace.engine.command.KeyWaiters;
import dev.millrace.engine.command.Refusal;
import dev.millrace.engine.command.Route;
import dev.millrace.engine.protocol.Request;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Resumes commands that are blocked on keys, such as BLPOP, once a key is ready.
 *
 * <p>As in Redis 7.2 and later, the command runs as if it had just arrived: permissions and limits
 * are checked again, and its keys are tried in argument order. With {@code redis-version 7.0} the
 * command is not checked again, and uses the key that became ready first.
 *
 * <p>Serving a command may take several attempts. The writes of each attempt are propagated
 * separately. A {@link CallObserver} is notified only at the end, with the total time of all
 * attempts.
 *
 * <p>Owned by: executor thread.
 */
final class WaiterDispatch {
  private final Environment environment;
  private final Dispatcher dispatcher;
  private final Call call;
  private final Effects effects;
  private final Effects.Sink sink;
  private final ErrorReplies errors;
  private final Request served = new Request();
  private final AttemptHandler handler = new AttemptHandler();

  /** Wraps an attempt to serve a blocked client as a command handler. */
  private static final class AttemptHandler implements CommandHandler {
    private @Nullable KeyAttempt attempt;
    private int firstKey;
    private int keys;
    private boolean answered;

    void begin(KeyAttempt next, int first, int count) {
      attempt = next;
      firstKey = first;
      keys = count;
    }

    @Override
    public void run(Call call) {
      answered = true; // Set first: if the attempt throws, the client gets an error reply.
      for (int key = firstKey; key < firstKey + keys; key++) {
        if (Objects.requireNonNull(attempt).attempt(call, key)) {
          return;
        }
      }
      answered = false;
    }
  }

  WaiterDispatch(
      Environment environment,
      Dispatcher dispatcher,
      Call call,
      Effects effects,
      Effects.Sink sink,
      ErrorReplies errors) {
    this.environment = environment;
    this.dispatcher = dispatcher;
    this.call = call;
    this.effects = effects;
    this.sink = sink;
    this.errors = errors;
  }

  /**
   * Serves the clients blocked on ready keys, and propagates each client's writes separately. Call
   * between commands, outside a transaction.
   *
   * @param server called for each client; wraps {@link #serve}
   */
  void serveReady(KeyWaiters.Server server) {
    call.waiters().serveReady(server);
    dispatcher.flushEffects();
  }

  /**
   * Makes one attempt to serve a blocked client.
   *
   * @return whether the client got a reply
   */
  boolean serve(Client client, KeyWait wait, KeyAttempt attempt, int argument, long nowMillis) {
    long edits = dispatcher.internalErrors().edits();
    long replyMark = client.reply().bytesPending();
    try {
      return resume(client, wait, attempt, argument, nowMillis);
    } catch (RuntimeException | Error e) {
      if (!dispatcher.internalErrors().contain(e, client, edits, replyMark)) {
        throw e;
      }
      return true;
    }
  }

  private boolean resume(
      Client client, KeyWait wait, KeyAttempt attempt, int argument, long nowMillis) {
    long startNanos = environment.nanoTime();
    dispatcher.flushEffects(); // Propagate pending expirations separately from this command.
    client.selectBlocked(served);
    Command command = wait.command();
    Refusal refusal = dispatcher.admission().check(routeOf(command), client, served, command);
    if (refusal != null && refusal.check() != Refusal.Check.SLOT) {
      errors.refuse(client, served, command, refusal.text());
      return true;
    }
    if (refusal != null) {
      handler.begin(refusal(refusal.text()), argument, 1);
    } else if (call.repliesAsRedis70()) {
      handler.begin(attempt, argument, 1);
    } else {
      handler.begin(attempt, wait.firstKey(), wait.keys());
    }
    call.current(client);
    boolean failed = dispatcher.invokeHandler(client, served, command, handler, nowMillis);
    boolean answered = handler.answered;
    effects.flushTo(sink);
    wait.spent(environment.nanoTime() - startNanos);
    if (answered) {
      wait.countCall();
      command.statistics().ended(0, failed);
      dispatcher.ended(client, served, command, wait.spentNanos());
    }
    dispatcher.endUnit(client);
    return answered;
  }

  private Route routeOf(Command command) {
    if (call.repliesAsRedis70()) {
      return Route.RESUMED_AS_REDIS_7_0;
    }
    return command.isWrite() ? Route.RESUMED_WRITE : Route.RESUMED_READ;
  }

  /**
   * Schedules retries of blocked commands that depend on time, such as XREADGROUP CLAIM. When a
   * retry is due, the command's keys are marked as ready.
   */
  void tickKeyWaits() {
    call.waiters().tick(call.nowMillis());
  }

  private static KeyAttempt refusal(String error) {
    return (_, _) -> {
      throw new CommandError(error);
    };
  }
}

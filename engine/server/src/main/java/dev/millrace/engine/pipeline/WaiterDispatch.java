package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.KeyAttempt;
import dev.millrace.engine.command.KeyWait;
import dev.millrace.engine.command.KeyWaiters;
import dev.millrace.engine.protocol.Request;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Resumes commands that are blocked on keys, such as BLPOP, once a key is ready.
 *
 * <p>The command passed the dispatcher's checks when it arrived and is not checked again. Each
 * attempt is a unit of its own in the replication stream, and observers see the command end once,
 * with the time of all its attempts.
 *
 * <p>Owned by: executor thread.
 */
final class WaiterDispatch {
  private final Dispatcher dispatcher;
  private final Call call;
  private final Effects effects;
  private final Effects.Sink sink;
  private final Request served = new Request();
  private final Attempted attempted = new Attempted();

  /** A waiting client's turn, as the work of its command. */
  private static final class Attempted implements CommandHandler {
    private @Nullable KeyAttempt attempt;
    private int argument;
    private boolean answered;

    void begin(KeyAttempt with, int key) {
      attempt = with;
      argument = key;
    }

    @Override
    public void run(Call call) {
      answered = true; // by an error, if it comes to that
      answered = Objects.requireNonNull(attempt).attempt(call, argument);
    }
  }

  WaiterDispatch(Dispatcher dispatcher, Call call, Effects effects, Effects.Sink sink) {
    this.dispatcher = dispatcher;
    this.call = call;
    this.effects = effects;
    this.sink = sink;
  }

  /**
   * Serves the clients that wait for keys which are ready, each as a unit of its own; between two
   * units.
   *
   * @param server what to do for each client: {@link #serve}, and what the caller adds to it
   */
  void serveReady(KeyWaiters.Server server) {
    call.waiters().serveReady(server);
    dispatcher.flushEffects();
  }

  /**
   * Makes one attempt of a waiting client.
   *
   * @return whether the client was answered
   */
  boolean serve(Client client, KeyWait wait, KeyAttempt attempt, int argument, long nowMillis) {
    long startNanos = System.nanoTime();
    dispatcher.flushEffects(); // what expired before this one's turn is no part of its unit
    client.selectBlocked(served);
    SlotCheck slots = dispatcher.slots();
    String elsewhere =
        slots == null ? null : slots.redirectionOfBlocked(client, served, wait.command());
    attempted.begin(elsewhere == null ? attempt : refusal(elsewhere), argument);
    boolean failed = dispatcher.work(client, served, wait.command(), attempted, nowMillis);
    boolean answered = attempted.answered;
    effects.flushTo(sink);
    long nanos = System.nanoTime() - startNanos;
    wait.spent(nanos);
    wait.command().statistics().ended(nanos, failed);
    if (answered) {
      dispatcher.ended(client, served, wait.command(), wait.spentNanos());
    }
    return answered;
  }

  /** Marks the keys of timed waits that are due, so that they are served next. */
  void tickKeyWaits(long nowMillis) {
    call.waiters().tick(nowMillis);
  }

  private static KeyAttempt refusal(String error) {
    return (_, _) -> {
      throw new CommandError(error);
    };
  }
}

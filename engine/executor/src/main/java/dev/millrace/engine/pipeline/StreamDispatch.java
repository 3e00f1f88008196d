package dev.millrace.engine.pipeline;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.LaterTypeGuard;
import dev.millrace.engine.command.SlotRecordPing;
import dev.millrace.engine.keyspace.SkippedData;
import dev.millrace.engine.protocol.Request;
import org.jspecify.annotations.Nullable;

/**
 * Runs commands that another server has accepted: those of a master, an AOF or a slot migration.
 * They skip the admission checks. If one replies with an error, this class says why.
 *
 * <p>Owned by: executor thread.
 */
public final class StreamDispatch {
  private final Dispatcher dispatcher;
  private final Call call;
  private final Effects effects;
  private final CommandTimer timer;
  private Runnable serveReady = () -> {};

  // The client and the results of the latest command.
  private @Nullable Client applying;
  private @Nullable String unsupported;
  private @Nullable String failedWrite;
  private boolean isMisdirected;
  private boolean isInBulk;

  StreamDispatch(Environment environment, Dispatcher dispatcher, Call call, Effects effects) {
    this.dispatcher = dispatcher;
    this.call = call;
    this.effects = effects;
    this.timer = new CommandTimer(environment::nanoTime);
  }

  /**
   * Runs a command and propagates its effects. Returns its end time, by {@code System.nanoTime()}.
   */
  public long apply(Client client, Request request, long nowMillis, long startNanos) {
    if (request.command() == null && skip(request)) {
      return startNanos;
    }
    failedWrite = null;
    unsupported = null;
    isMisdirected = false;
    applying = client;
    long endNanos = dispatcher.dispatch(client, request, nowMillis, startNanos);
    applying = null;
    return endNanos;
  }

  /**
   * Like {@link #apply}, for a command that is already in the replication stream.
   *
   * @param inBulk whether so many commands are waiting that their times may be estimated
   */
  public long replay(
      Client client, Request request, long nowMillis, long startNanos, boolean inBulk) {
    if (LaterTypeGuard.isMark(request)) {
      call.keyspace().skipped().predatesLaterTypes(false);
    }
    SlotRecordPing.replay(request, call.keyspace());
    effects.discard(true);
    isInBulk = inBulk;
    try {
      return apply(client, request, nowMillis, startNanos);
    } finally {
      isInBulk = false;
      effects.discard(false);
    }
  }

  /**
   * Describes the command that has just failed if it is {@link Unsupported}; otherwise null. For
   * EXEC, describes the first unsupported command; the rest of the transaction has been applied.
   */
  public @Nullable String unsupported(Request request, boolean wasQueued) {
    return unsupported != null ? unsupported : Unsupported.byDeclaration(request, wasQueued);
  }

  /**
   * Whether the latest command failed in a way that changes the meaning of later ones, as a SELECT
   * does. The rest of its transaction is not applied.
   */
  public boolean isMisdirected() {
    return isMisdirected;
  }

  /** Whether the rest of this client's transaction must not run. */
  boolean stops(Client client) {
    return isMisdirected && client == applying;
  }

  /** Describes the first supported write that failed in the latest command, or returns null. */
  public @Nullable String failedWrite() {
    return failedWrite;
  }

  /** The number of changes to the dataset since startup, including changes by failed commands. */
  public long changesTotal() {
    return call.changesTotal();
  }

  /** Whether a client is blocked on a key that has become ready. */
  public boolean hasReadyKeys() {
    return dispatcher.hasReady();
  }

  /** Serves the clients that are blocked on ready keys. Call outside a transaction. */
  public void serveReadyKeys() {
    serveReady.run();
  }

  void serveReadyKeysBy(Runnable executor) {
    serveReady = executor;
  }

  boolean isInBulk() {
    return isInBulk;
  }

  /** The end time of a command that has just run in bulk. */
  long endNanos(Request request, Command command, long startNanos) {
    return timer.end(
        startNanos,
        CommandTimer.wasShort(command, request.wireLength() + call.replyBytes(), call.changes()));
  }

  /** Called when any command fails. */
  void failed(Client client, Request request, Command command, Throwable error) {
    if (client != applying) {
      return;
    }
    String description =
        error instanceof CommandError refusal ? Unsupported.byError(command, refusal) : null;
    isMisdirected |=
        description != null
            && error instanceof CommandError refusal
            && Unsupported.misdirects(command, refusal);
    unsupported =
        unsupported == null || (isMisdirected && description != null) ? description : unsupported;
    // Do not count a write that failed inside a script. A master propagates a script even if one of
    // its commands fails, so the same write may have failed on the master too.
    if (description == null && command.isWrite() && call.isReplayed() && !client.runsScript()) {
      String failed = Unsupported.countFailed(call.keyspace().skipped(), request, command, error);
      failedWrite = failedWrite == null ? failed : failedWrite;
    }
  }

  /**
   * Returns whether {@code skip-unsupported-types} allows skipping this unknown command, and if so
   * counts the skip.
   */
  private boolean skip(Request request) {
    SkippedData skipped = call.keyspace().skipped();
    String feature = skipped.isAllowed() ? AbsentFeatures.ofSkippable(request) : null;
    if (feature != null) {
      int key = AbsentFeatures.keyArgument(request);
      skipped.count(SkippedData.Kind.COMMANDS, feature, request.address(key), request.length(key));
    }
    return feature != null;
  }
}

package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.Refusal;
import dev.millrace.engine.command.Route;
import dev.millrace.engine.command.Transaction;
import dev.millrace.engine.command.transaction.TransactionRunner;
import dev.millrace.engine.protocol.Request;
import java.util.Objects;

/**
 * Implements EXEC by running the queued commands atomically. Runs nothing if a command was rejected
 * while queueing or a watched key has changed. Each command is checked against the ACL again,
 * because the rules may have changed since MULTI.
 *
 * <p>Owned by: executor thread.
 */
final class TransactionDispatch implements TransactionRunner {

  /** Replies to a master are never read, and can be far larger than its transaction. */
  private static final int UNREAD_REPLY_BYTES_MAX = 64 << 10;

  private final Dispatcher dispatcher;
  private final Effects effects;
  private final Effects.Sink sink;
  private final ErrorReplies errors;
  private final Request queued = new Request();

  TransactionDispatch(
      Dispatcher dispatcher, Effects effects, Effects.Sink sink, ErrorReplies errors) {

    this.dispatcher = dispatcher;
    this.effects = effects;
    this.sink = sink;
    this.errors = errors;
  }

  @Override
  public void exec(Call outer) {
    Client client = outer.client();
    Transaction transaction = client.transaction();
    if (transaction.isAborted()) {
      errors.discardTransaction(client);
      throw new CommandError("EXECABORT Transaction discarded because of previous errors.");
    }
    if (outer.watches().mustAbort(client.watcher())) {
      // The reply shows a write, and the watcher has forgotten to which key.
      outer.keyspace().recentChanges().readAll();
      errors.discardTransaction(client);
      client.reply().nullArray();
      return;
    }
    outer.watches().unwatch(client.watcher());
    long nowMillis = outer.serverMillis();
    Request execRequest = outer.request();
    Command exec = outer.command();
    long replyStart = client.reply().bytesPending();
    client.reply().array(transaction.size());
    client.executing();
    long at = dispatcher.runningSinceNanos();
    for (int i = 0; i < transaction.size() && !dispatcher.streams().stops(client); i++) {
      transaction.select(i, queued);
      at = runQueued(client, nowMillis, at);
      if (client.isMasterOrInternal() && client.reply().bytesPending() > UNREAD_REPLY_BYTES_MAX) {
        client.reply().truncate(replyStart);
      }
    }
    // Propagate the writes before freeing the transaction queue, because they point into its
    // memory.
    effects.flushTo(sink);
    transaction.close();
    client.executed(replyStart);
    outer.begin(client, execRequest, exec, nowMillis);
  }

  private long runQueued(Client client, long nowMillis, long at) {
    Command command = Objects.requireNonNull((Command) queued.command()).resolveSubcommand(queued);
    Refusal refusal = dispatcher.admission().check(Route.TRANSACTION, client, queued, command);
    if (refusal != null) {
      errors.reply(client, refusal.text());
      return at;
    }
    return dispatcher.run(client, queued, command, nowMillis, at);
  }
}

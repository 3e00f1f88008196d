package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.MemoryRefusedError;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what an unexpected exception in a client's request stops. If the request has changed
 * nothing, only its connection is closed. Otherwise the dataset may hold half a command, and the
 * exception must end the executor. So does any exception outside a client's request, because a
 * replica or a replay must not skip a command.
 *
 * <p>Owned by: executor thread.
 */
final class InternalErrors {
  private static final Logger LOG = LoggerFactory.getLogger(InternalErrors.class);

  private final Dispatcher dispatcher;
  private final Call call;
  private final Keyspace keyspace;
  private final Effects effects;
  private final ErrorReplies errors;

  InternalErrors(Dispatcher dispatcher, Call call, Effects effects, ErrorReplies errors) {
    this.dispatcher = dispatcher;
    this.call = call;
    this.keyspace = call.keyspace();
    this.effects = effects;
    this.errors = errors;
  }

  /** Read this before each request, for {@link #contain}. */
  long edits() {
    return keyspace.edits();
  }

  /**
   * Turns a failed allocation into an internal error if it may have left half of a client's write,
   * which replicas and the AOF would lack. A replica or a replay stops at such a command anyway.
   */
  void requireWhole(Throwable failure, Client client, Command command, long editsBefore) {
    if (failure instanceof MemoryRefusedError refused
        && refused.source() == MemoryRefusedError.Source.OPERATING_SYSTEM
        && command.isWrite()
        && edits() != editsBefore
        && !client.isMasterOrInternal()) {
      throw new IllegalStateException("out of memory in the middle of " + command, failure);
    }
  }

  /**
   * Fails a request that threw. Returns false if that is not enough, and the caller must rethrow.
   *
   * @param replyMark the client's pending reply bytes before the request
   */
  boolean contain(Throwable cause, Client client, long editsBefore, long replyMark) {
    Command command = client.lastCommand();
    boolean mayHaveChangedRole = command != null && command.has(Trait.CHANGES_ROLE);
    if (edits() != editsBefore || effects.count() > 0 || effects.isSealed() || mayHaveChangedRole) {
      effects.seal();
      return false;
    }
    // If this client was served during a slow script, that script goes on.
    Client script = client == call.current() ? null : call.current();
    LOG.error(
        "Internal error in a request of client id={} cmd={}. No data was changed; closing the connection",
        client.id(),
        command,
        cause);
    dispatcher.statistics().internalError();
    errors.discardTransaction(client);
    client.reply().truncate(replyMark);
    if (!client.dropsReplies()) {
      errors.reply(client, "ERR internal error; no data was changed. See the server log.");
    }
    client.closeAfterReply();
    dispatcher.endUnit(client);
    call.current(script);
    return true;
  }
}

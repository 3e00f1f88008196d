package dev.millrace.engine.pipeline;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.protocol.Request;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the error reply for an unknown, refused, redirected or failed command, and counts the
 * error for INFO's {@code errorstats}.
 *
 * <p>As in Redis, a command rejected inside MULTI makes the later EXEC fail, and a rejected EXEC
 * discards the transaction. A runtime error does not abort the transaction.
 *
 * <p>Owned by: executor thread.
 */
final class ErrorReplies {
  private static final Logger LOG = LoggerFactory.getLogger(ErrorReplies.class);
  private static final String MEMORY_REFUSED =
      "OOM the operating system refused to allocate memory for this command.";
  private static final byte[] MAINT_NOTIFICATIONS =
      "maint_notifications".getBytes(StandardCharsets.US_ASCII);

  private final Call call;
  private final Statistics statistics;
  private final CallObserver[] observers;
  private final WebRequests webRequests;

  ErrorReplies(
      Environment environment, Call call, Statistics statistics, CallObserver[] observers) {
    this.webRequests = new WebRequests(environment);
    this.call = call;
    this.statistics = statistics;
    this.observers = observers;
  }

  /** Refuses a command that does not exist, or closes the connection if it is speaking HTTP. */
  void unknownCommand(Client client, Request request) {
    if (!webRequests.closeIfHttp(client, request)) {
      refuse(client, request, null, UnknownCommand.refusal(request, call.repliesAsRedis70()));
    }
  }

  void unknownSubcommand(Client client, Request request, Command container) {
    String text = UnknownCommand.refusal(request, container);
    if (request.is(1, MAINT_NOTIFICATIONS)) {
      // Leave this error out of the statistics. Client libraries try CLIENT MAINT_NOTIFICATIONS on
      // every connect, so the error is routine.
      client.transaction().abort();
      client.reply().error(text);
    } else {
      refuse(client, request, null, text);
    }
  }

  /** Refuses a command before it runs; {@code command} is null if there is no such command. */
  void refuse(Client client, Request request, @Nullable Command command, String text) {
    client.transaction().abort();
    statistics.errorReplied(text);
    if (command == null) {
      client.reply().error(text);
      return;
    }
    command.statistics().rejected();
    if (command.has(Trait.RUNS_QUEUE)) {
      // As in Redis, a rejected EXEC gets EXECABORT followed by the reason.
      discardTransaction(client);
      client.reply().error("EXECABORT Transaction discarded because of: " + withoutCode(text));
    } else {
      client.reply().error(text);
    }
    for (CallObserver observer : observers) {
      observer.refused(client, request, command);
    }
  }

  /** Refuses a command whose keys are on another cluster node. */
  void redirect(Client client, Command command, String text) {
    if (command.has(Trait.RUNS_QUEUE)) {
      discardTransaction(client);
    } else {
      client.transaction().abort();
    }
    statistics.errorReplied(text);
    command.statistics().rejected();
    client.reply().error(text);
  }

  private static String withoutCode(String text) {
    return text.startsWith("ERR ") ? text.substring(4) : text;
  }

  /**
   * Replies to a command that threw. After an allocation failure, drops its partial reply first.
   */
  void failed(Client client, long replyMark, Throwable failure) {
    String text = MEMORY_REFUSED;
    if (failure instanceof CommandError error) {
      text = error.reply();
    } else {
      LOG.warn("A command failed: {}", failure.getMessage());
      client.reply().truncate(replyMark);
    }
    reply(client, text);
  }

  /** Counts and writes an error, leaving the client's transaction as it is. */
  void reply(Client client, String text) {
    statistics.errorReplied(text);
    client.reply().error(text);
  }

  /** Discards the client's transaction and unwatches its keys. */
  void discardTransaction(Client client) {
    call.watches().unwatch(client.watcher());
    client.transaction().close();
  }
}

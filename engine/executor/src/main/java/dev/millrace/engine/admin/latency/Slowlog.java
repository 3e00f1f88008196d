package dev.millrace.engine.admin.latency;

import dev.millrace.engine.admin.clients.ClientDescription;
import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.Redaction;
import dev.millrace.engine.command.SlowCalls;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Directive;
import dev.millrace.engine.config.ServerSettings;
import dev.millrace.engine.pipeline.CallObserver;
import dev.millrace.engine.protocol.Request;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Records commands in the slow log and in Valkey's large-request and large-reply logs. Arguments
 * are truncated to bound memory (law L7), and secrets are redacted.
 *
 * <p>Owned by: executor thread.
 */
public final class Slowlog implements CallObserver {
  private static final byte[] REDACTED = "(redacted)".getBytes(StandardCharsets.US_ASCII);

  final CommandLog slow;
  final CommandLog largeRequests;
  final CommandLog largeReplies;

  private final Config config;
  private final LongSupplier clockMillis;
  private final Call call;
  private final SlowCalls allSlowCalls = new SlowCalls();

  /** Creates empty logs; {@code call} supplies the reply sizes. */
  public Slowlog(Config config, LongSupplier clockMillis, Call call) {
    this.config = config;
    this.clockMillis = clockMillis;
    this.call = call;
    ServerSettings server = config.server;
    slow = new CommandLog(server.slowlogLogSlowerThan, server.slowlogMaxLen);
    largeRequests =
        new CommandLog(server.commandlogRequestLargerThan, server.commandlogLargeRequestMaxLen);
    largeReplies =
        new CommandLog(server.commandlogReplyLargerThan, server.commandlogLargeReplyMaxLen);
  }

  @Override
  public void ran(Client client, Request request, Command command, long nanos) {
    logIfSlow(client, request, command, nanos);
    long requestBytes = request.sentBytes();
    if (largeRequests.reachesThreshold(requestBytes) && isLogged(command)) {
      add(largeRequests, requestBytes, client, request, command);
    }
    if (largeReplies.reachesThreshold(call.replyBytes()) && isLogged(command)) {
      add(largeReplies, call.replyBytes(), client, request, command);
    }
  }

  /**
   * Called after a script has run a command. Only the slow log applies. The large-request and
   * large-reply logs do not, because nothing crosses the network.
   */
  @Override
  public void ranInScript(Client client, Request request, Command command, long nanos) {
    logIfSlow(client, request, command, nanos);
  }

  private void logIfSlow(Client client, Request request, Command command, long nanos) {
    if (slow.reachesThreshold(nanos / 1000) && isLogged(command)) {
      allSlowCalls.add(nanos);
      command.statistics().slowCalls().add(nanos);
      add(slow, nanos / 1000, client, request, command);
    }
  }

  private static boolean isLogged(Command command) {
    return !command.has(CommandFlag.SKIP_SLOWLOG);
  }

  private void add(CommandLog log, long value, Client client, Request request, Command command) {
    log.add(
        clockMillis.getAsLong() / 1000,
        value,
        arguments(request, command),
        ClientDescription.address(client),
        client.name());
  }

  private List<byte[]> arguments(Request request, Command command) {
    int maxArgs = (int) config.server.slowlogEntryMaxArgc.value();
    int kept = Math.min(request.argc(), maxArgs);
    List<byte[]> arguments = new ArrayList<>(kept);
    for (int i = 0; i < kept; i++) {
      if (i == maxArgs - 1 && request.argc() > maxArgs) {
        arguments.add(ascii("... (" + (request.argc() - maxArgs + 1) + " more arguments)"));
      } else if (isSecret(request, command, i)) {
        arguments.add(REDACTED);
      } else {
        arguments.add(shortened(request, i));
      }
    }
    return arguments;
  }

  private byte[] shortened(Request request, int argument) {
    int maxBytes = (int) config.server.slowlogEntryMaxStringLen.value();
    int length = request.length(argument);
    if (length <= maxBytes) {
      return request.bytes(argument);
    }
    byte[] more = ascii("... (" + (length - maxBytes) + " more bytes)");
    byte[] shown = new byte[maxBytes + more.length];
    dev.millrace.engine.memory.Memory.get(request.address(argument), shown, 0, maxBytes);
    System.arraycopy(more, 0, shown, maxBytes, more.length);
    return shown;
  }

  private boolean isSecret(Request request, Command command, int argument) {
    return switch (command.fullName()) {
      case "config|set" ->
          argument > 2 && argument % 2 == 1 && setsSensitiveDirective(request, argument);
      case "acl|deluser", "acl|getuser" ->
          argument > 1 && !config.server.redisVersion.value().isRedis70();
      default -> Redaction.isSecret(request, command, argument);
    };
  }

  private boolean setsSensitiveDirective(Request request, int argument) {
    Directive directive = config.find(request.text(argument - 1));
    return directive != null && directive.isSensitive();
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  /**
   * Writes the count and the durations of slow commands to INFO. These statistics include commands
   * that have since been removed from the slow log.
   */
  public void writeStatistics(InfoWriter out) {
    out.field("slowlog_commands_count", allSlowCalls.count());
    out.decimal("slowlog_commands_time_ms_max", allSlowCalls.longestMillis());
    out.decimal("slowlog_commands_time_ms_sum", allSlowCalls.totalMillis());
  }

  public void resetStatistics() {
    allSlowCalls.reset();
  }
}

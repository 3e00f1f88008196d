package dev.millrace.engine.consensus;

import dev.millrace.engine.client.ErrorTexts;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.consensus.member.Message;
import dev.millrace.engine.consensus.member.Verdict;
import dev.millrace.engine.following.link.MasterConnection;
import dev.millrace.engine.plugin.PluginContext;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends messages to other nodes as {@code REPLCONF consensus}, a command that the replication ACL
 * user may run. Messages are rare, so each gets its own connection and thread.
 */
final class PeerClient {
  private static final Logger LOG = LoggerFactory.getLogger(PeerClient.class);
  private static final int INFO_BYTES_MAX = 64 << 10;
  private static final String UNKNOWN_OPTION = "-" + ErrorTexts.UNKNOWN_REPLCONF_OPTION;

  private static final Pattern VERSION = Pattern.compile("millrace_version:(\\S+)");

  /** The reply to an unknown message, such as one from a later release. */
  static final String INVALID_MESSAGE = "ERR invalid consensus message";

  private interface Exchange<T> {
    T run(VoterConnection to) throws IOException;
  }

  private final PluginContext server;

  PeerClient(PluginContext server) {
    this.server = server;
  }

  /** Sends a message; {@code then} is called on the executor thread. */
  void send(String address, Message message, Consumer<Verdict> then) {
    runAsync(address, to -> ask(to, message), Verdict.UNREACHABLE, then);
  }

  /** Asks a node for its version; the result is empty if it reports none. */
  void askVersion(String address, Consumer<String> then) {
    runAsync(address, PeerClient::version, "", then);
  }

  private static String version(VoterConnection to) throws IOException {
    String info = to.askForText(INFO_BYTES_MAX, "INFO", "server");
    Matcher version = VERSION.matcher(info == null ? "" : info);
    return version.find() ? version.group(1) : "";
  }

  private <T> void runAsync(String address, Exchange<T> exchange, T unreachable, Consumer<T> then) {
    server
        .machine()
        .environment()
        .newThread(
            "to-node",
            () -> {
              T result = run(address, exchange, unreachable);
              server.executor().execute(() -> then.accept(result));
            })
        .start();
  }

  private <T> T run(String address, Exchange<T> exchange, T unreachable) {
    ReplicaOf node = ReplicaOf.parse(address);
    if (node == null) {
      return unreachable;
    }
    try (VoterConnection to = VoterConnection.to(node, server)) {
      return exchange.run(to);
    } catch (IOException e) {
      LOG.debug("Cannot send a message to node {}: {}", address, e.toString());
      return unreachable;
    }
  }

  static Verdict ask(VoterConnection to, Message message) throws IOException {
    String reply = to.askForLine(command(message));
    boolean isUnknown = reply.startsWith(UNKNOWN_OPTION) || reply.equals("-" + INVALID_MESSAGE);
    return isUnknown ? Verdict.UNSUPPORTED : Verdict.of(reply);
  }

  private static String[] command(Message message) {
    return new String[] {"REPLCONF", "consensus", message.text()};
  }

  /** Sends the consensus handshake on a new replication link. Runs on the link's thread. */
  static Verdict handshake(MasterConnection master, Message.Hello hello) throws IOException {
    String reply = master.request(command(hello));
    if (!reply.startsWith(UNKNOWN_OPTION)) {
      return reply.startsWith("+") ? Verdict.of(reply) : Verdict.NOT_LEADER;
    }
    // During a rolling upgrade the leader may not support the handshake, so check its identity with
    // INFO.
    String info = master.requestText(INFO_BYTES_MAX, "INFO", "consensus");
    List<String> expected =
        List.of(
            "consensus_node:" + hello.leader(),
            "consensus_epoch:" + hello.epoch(),
            "consensus_state:leading");
    return info != null && info.lines().toList().containsAll(expected)
        ? Verdict.OK
        : Verdict.NOT_LEADER;
  }
}

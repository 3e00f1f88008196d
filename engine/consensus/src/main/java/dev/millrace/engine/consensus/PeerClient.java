package dev.millrace.engine.consensus;

import dev.millrace.engine.client.ErrorTexts;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.consensus.member.Message;
import dev.millrace.engine.consensus.member.Verdict;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.plugin.PluginContext;
import java.io.IOException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends messages to other nodes as {@code REPLCONF consensus}, a command that the replication ACL
 * user may run. Messages are rare, so each gets its own connection and thread.
 */
final class PeerClient {
  private static final Logger LOG = LoggerFactory.getLogger(PeerClient.class);
  private static final String UNKNOWN_OPTION = "-" + ErrorTexts.UNKNOWN_REPLCONF_OPTION;

  /** The reply to an unknown message, such as one from a later release. */
  static final String INVALID_MESSAGE = "ERR invalid consensus message";

  private final PluginContext server;

  PeerClient(PluginContext server) {
    this.server = server;
  }

  /** Sends a message; {@code then} is called on the executor thread. */
  void send(String address, Message message, Consumer<Verdict> then) {
    server
        .machine()
        .environment()
        .newThread(
            "to-node",
            () -> {
              Verdict result = deliver(address, message);
              server.executor().execute(() -> then.accept(result));
            })
        .start();
  }

  private Verdict deliver(String address, Message message) {
    ReplicaOf node = ReplicaOf.parse(address);
    if (node == null) {
      return Verdict.UNREACHABLE;
    }
    try (VoterConnection to = VoterConnection.to(node, server)) {
      return ask(to, message);
    } catch (IOException e) {
      LOG.debug("Cannot send a message to node {}: {}", address, e.toString());
      return Verdict.UNREACHABLE;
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
    return reply.startsWith("+") ? Verdict.of(reply) : Verdict.NOT_LEADER;
  }
}

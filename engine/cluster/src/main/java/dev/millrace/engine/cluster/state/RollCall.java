package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.PacketType;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks which nodes have answered a PING sent after the roll call began. Such a node knows this
 * one's current epoch of that moment, and its reply is newer than that moment.
 */
final class RollCall {
  private record Ping(Link link, long number) {}

  private final Sender sender;
  private final Map<Node, Ping> pings = new HashMap<>();

  RollCall(Sender sender) {
    this.sender = sender;
  }

  /** Pings a node unless it has answered, or a PING is pending: another would reset its timeout. */
  void ask(Node node) {
    Link link = node.to();
    if (link != null && node.pingSentMillis == 0 && !hasAnswered(node)) {
      sender.ask(link, PacketType.PING);
      pings.put(node, new Ping(link, link.questions));
    }
  }

  boolean hasAnswered(Node node) {
    Ping ping = pings.get(node);
    return ping != null && ping.link.answers >= ping.number;
  }
}

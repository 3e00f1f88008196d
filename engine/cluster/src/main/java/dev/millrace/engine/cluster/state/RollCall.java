package dev.millrace.engine.cluster.state;

import java.util.HashMap;
import java.util.Map;

/**
 * Tracks which nodes have replied to a PING sent after this object was created. Such a node has
 * seen the epoch that was current at creation, and its reply cannot predate the creation.
 */
final class RollCall {
  private record Ping(Link link, long number) {}

  private final Sender sender;
  private final Map<Node, Ping> pings = new HashMap<>();

  RollCall(Sender sender) {
    this.sender = sender;
  }

  /** Pings a node unless it has answered. */
  void ask(Node node) {
    Link link = hasAnswered(node) ? null : sender.pingUnlessPending(node);
    if (link != null) {
      pings.put(node, new Ping(link, link.questions));
    }
  }

  boolean hasAnswered(Node node) {
    Ping ping = pings.get(node);
    return ping != null && ping.link.answers >= ping.number;
  }
}

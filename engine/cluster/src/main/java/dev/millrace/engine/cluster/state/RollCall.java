package dev.millrace.engine.cluster.state;

import java.util.HashMap;
import java.util.Map;

/**
 * One round of PINGs, which tracks the nodes that have replied. Replies to earlier PINGs do not
 * count. A reply therefore proves that the node was up after the round began, and has seen the
 * epoch that was current then.
 */
final class RollCall {
  private record Ping(Link link, long number) {}

  private final Sender sender;
  private final Map<Node, Ping> pings = new HashMap<>();

  RollCall(Sender sender) {
    this.sender = sender;
  }

  /** Pings a node unless it has answered. */
  void ping(Node node) {
    Link link = hasAnswered(node) ? null : sender.pingUnlessPending(node);
    if (link != null) {
      pings.put(node, new Ping(link, link.pingsSent));
    }
  }

  boolean hasAnswered(Node node) {
    Ping ping = pings.get(node);
    return ping != null && ping.link.pongsReceived >= ping.number;
  }
}

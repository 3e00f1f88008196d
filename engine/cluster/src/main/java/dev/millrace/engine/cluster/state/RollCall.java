package dev.millrace.engine.cluster.state;

import java.util.HashMap;
import java.util.Map;

/**
 * Sends one round of PINGs and tracks which nodes have replied. Replies to earlier PINGs do not
 * count. So a node that replies was up after the round began, and has seen the sender's epoch as of
 * the start of the round.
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

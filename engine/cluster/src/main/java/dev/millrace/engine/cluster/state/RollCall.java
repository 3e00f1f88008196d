package dev.millrace.engine.cluster.state;

import java.util.HashMap;
import java.util.Map;

/**
 * Pings nodes and tracks which of them have replied. Only PINGs sent by this object count, so a
 * reply is always newer than the object. A reply also proves that the node has seen the epoch that
 * was current when the object was created.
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

package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.PacketType;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds out when another node has processed a message. To do so, this class sends a PING right
 * after the message. The packets of a link are processed in order, so the PONG confirms the message
 * too.
 */
final class DeliveryReceipts {
  /** A pending confirmation: the node, the link and the sequence number of the PING. */
  private static final class Awaited {
    final Node node;
    final Runnable sendMessage;
    final Runnable then;
    @Nullable Link link;
    long pingNumber;

    Awaited(Node node, Runnable sendMessage, Runnable then) {
      this.node = node;
      this.sendMessage = sendMessage;
      this.then = then;
    }

    boolean isAnswered() {
      return link != null && link.pongsReceived >= pingNumber;
    }

    boolean isLost() {
      return link == null || link.isClosed();
    }
  }

  private final ClusterView known;
  private final Sender sender;
  private List<Awaited> awaited = new ArrayList<>();

  DeliveryReceipts(ClusterView known, Sender sender) {
    this.known = known;
    this.sender = sender;
  }

  /**
   * Sends a message to a node and runs a callback once the node has processed it.
   *
   * @param sendMessage the action that sends the message; it is repeated on a new link if the link
   *     breaks before the reply
   * @param then the callback; it is dropped if the node is removed from the cluster first
   */
  void await(Node node, Runnable sendMessage, Runnable then) {
    Awaited pending = new Awaited(node, sendMessage, then);
    awaited.add(pending);
    send(pending);
  }

  private void send(Awaited pending) {
    Link link = pending.node.outbound();
    if (link != null) {
      pending.sendMessage.run();
      sender.ping(link, PacketType.PING);
      pending.link = link;
      pending.pingNumber = link.pingsSent;
    }
  }

  /** Called on each PONG; runs the callbacks of confirmed messages. */
  void onPong() {
    List<Awaited> answered = awaited.stream().filter(Awaited::isAnswered).toList();
    if (!answered.isEmpty()) {
      awaited = new ArrayList<>(awaited);
      awaited.removeAll(answered);
      answered.forEach(pending -> pending.then.run());
    }
  }

  /** Resends the messages whose link was lost. */
  void advance() {
    awaited.removeIf(pending -> known.nodes.find(pending.node.id()) != pending.node);
    awaited.stream().filter(Awaited::isLost).forEach(this::send);
  }
}

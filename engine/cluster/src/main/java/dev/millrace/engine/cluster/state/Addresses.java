package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.Gossip;
import dev.millrace.engine.cluster.wire.Header;
import dev.millrace.engine.cluster.wire.NodeFlag;
import dev.millrace.engine.cluster.wire.PacketType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the address of each node up to date, this node's included. Only the ID identifies a node:
 * addresses change, and other nodes reuse them.
 */
final class Addresses {
  private static final Logger LOG = LoggerFactory.getLogger(Addresses.class);

  private final World world;
  private final Host host;
  private final Settings settings;
  private final ClusterView known;
  private final DurableState durable;

  Addresses(World world, Host host, Settings settings, ClusterView known, DurableState durable) {
    this.world = world;
    this.host = host;
    this.settings = settings;
    this.known = known;
    this.durable = durable;
  }

  /** Returns the sender's announced address, using the link's remote IP if no IP is announced. */
  static Address ofSender(Link link, Header header) {
    Address announced = header.address();
    return announced.ip().isEmpty() ? announced.withIp(link.peerIp()) : announced;
  }

  /**
   * Learns this node's own IP address from the link on which a PING or MEET arrived. If the host
   * has several addresses, uses the address that most peers connect to.
   */
  void learnOwnIp(Link link, PacketType type) {
    Node self = known.self();
    String ip = link.ownIp();
    String current = self.address().ip();
    if (ip.isEmpty() || ip.equals(current) || !settings.announced().ip().isEmpty()) {
      return;
    }
    if (type == PacketType.MEET || current.isEmpty() || linksTo(ip) > linksTo(current)) {
      LOG.info("IP address for this node updated to {}", ip);
      self.address(self.address().withIp(ip));
      durable.changed();
    }
  }

  private long linksTo(String ownIp) {
    return known.nodes.all().stream()
        .map(Node::inbound)
        .filter(link -> link != null && link.ownIp().equals(ownIp))
        .count();
  }

  /** Updates a node's address from a packet that it sent. */
  void updateFromPacket(Node node, Link link, Header header) {
    Address address = ofSender(link, header);
    if (link != node.outbound() && !address.ip().isEmpty() && !address.equals(node.address())) {
      moved(node, address);
    }
  }

  /** Updates an unreachable node's address from the gossip of a peer that can reach it. */
  void updateFromGossip(Node node, Gossip gossip) {
    // Ignore gossip that repeats the node's old address, which may now belong to a different node.
    if ((node.isFailing() || !node.hasAddress())
        && !gossip.flags().contains(NodeFlag.NO_ADDRESS)
        && !gossip.address().equals(node.lastAddress())) {
      moved(node, gossip.address());
    }
  }

  /** Marks a node as having no address, because a different node replied there. */
  void markDisplaced(Node node, String byId) {
    LOG.warn("Node {} is no longer at its address: node {} replied instead", node, byId);
    node.set(NodeFlag.NO_ADDRESS, true);
    node.displacedMillis = world.now();
    durable.changed();
  }

  private void moved(Node node, Address address) {
    node.address(address);
    node.set(NodeFlag.NO_ADDRESS, false);
    LOG.info("Address updated for node {}", node);
    Link old = node.outbound();
    if (old != null) {
      old.close();
    }
    if (known.self().master() == node) {
      host.follow(address);
    }
    durable.changed();
  }
}

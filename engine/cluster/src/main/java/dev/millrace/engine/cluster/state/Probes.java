package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.NodeFlag;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Searches for missing nodes after address changes. It probes each missing node's last known
 * address, and this node's own address from before the restart. Without probes, two nodes that swap
 * addresses would each connect only to itself.
 *
 * <p>A probe is one PING. A member of the cluster learns this node's address from the PING and
 * connects back. Any other node only replies, so two clusters never merge.
 */
final class Probes {
  private static final long INTERVAL_MILLIS = 1_000;

  private final World world;
  private final Settings settings;
  private final ClusterView known;
  private final Map<Address, Link> links = new LinkedHashMap<>();
  private Address previousAddress = Address.UNKNOWN;
  private long probedMillis;

  Probes(World world, Settings settings, ClusterView known) {
    this.world = world;
    this.settings = settings;
    this.known = known;
  }

  /** Notes the address that nodes.conf has for this node. */
  void restartedFrom(Address own) {
    previousAddress = own;
  }

  /** Called ten times a second. */
  void next() {
    long now = world.now();
    if (now - probedMillis < INTERVAL_MILLIS) {
      return;
    }
    probedMillis = now;
    for (Link link : List.copyOf(links.values())) {
      if (now - link.createdMillis() > Math.max(INTERVAL_MILLIS, settings.nodeTimeout())) {
        link.close();
      }
    }
    links.values().removeIf(Link::isClosed);
    for (Node node : known.nodes.all()) {
      if (!node.hasAddress()) {
        probe(node.lastAddress());
      }
      if (!node.hasAddress() || node.isFailing()) {
        probe(previousAddress);
      }
    }
  }

  private void probe(Address address) {
    if (!address.ip().isEmpty() && !links.containsKey(address) && !isInUse(address)) {
      Node unknown = new Node("", EnumSet.of(NodeFlag.HANDSHAKE), world.now());
      unknown.address(address);
      links.put(address, Link.to(unknown, world));
    }
  }

  /**
   * Whether this node already has a link to the address. Such an address must not be probed,
   * because the peer would replace the existing link with the probe's connection.
   */
  private boolean isInUse(Address address) {
    return known.nodes.all().stream()
        .anyMatch(node -> node.outbound() != null && node.address().equals(address));
  }

  boolean owns(Link link) {
    return links.containsValue(link);
  }

  /** Called when the node with this ID has replied to a probe. */
  void onReply(Link link, String id) {
    if (link == links.get(previousAddress) && id.equals(known.self().id())) {
      previousAddress = Address.UNKNOWN;
    }
    link.close();
  }
}

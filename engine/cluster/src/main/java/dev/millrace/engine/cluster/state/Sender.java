package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.Body;
import dev.millrace.engine.cluster.wire.Dialect;
import dev.millrace.engine.cluster.wire.Extensions;
import dev.millrace.engine.cluster.wire.Header;
import dev.millrace.engine.cluster.wire.NodeFlag;
import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.cluster.wire.PacketCodec;
import dev.millrace.engine.cluster.wire.PacketType;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds and sends this node's cluster bus packets. */
final class Sender {
  private static final Logger LOG = LoggerFactory.getLogger(Sender.class);
  private static final Body NOTHING = new Body.Nothing();

  private final World world;
  private final Host host;
  private final Settings settings;
  private final ClusterView known;
  private final DurableState durable;
  private final Traffic traffic;
  private final GossipChoice gossip;

  /** Header flags: the cluster state, and whether writes are paused for a manual failover. */
  private boolean isOk;

  private boolean isPaused;
  private boolean isBroadcastWanted;

  Sender(
      World world,
      Host host,
      Settings settings,
      ClusterView known,
      DurableState durable,
      Traffic traffic) {
    this.world = world;
    this.host = host;
    this.settings = settings;
    this.known = known;
    this.durable = durable;
    this.traffic = traffic;
    this.gossip = new GossipChoice(known.nodes);
  }

  void ok(boolean value) {
    isOk = value;
  }

  boolean isPaused() {
    return isPaused;
  }

  void paused(boolean value) {
    isPaused = value;
  }

  /** Sends a PING or a MEET. The timeout of a pending PING keeps running. */
  void ping(Link link, PacketType type) {
    Node node = link.node();
    if (node != null && link.direction() == Link.Direction.TO && node.pingSentMillis == 0) {
      node.pingSentMillis = world.now();
    }
    link.pingsSent++;
    sendWithGossip(link, type);
  }

  /**
   * Pings a node unless a PING is pending.
   *
   * @return the link used, or null if no PING was sent
   */
  @Nullable Link pingUnlessPending(Node node) {
    Link link = node.outbound();
    if (link == null || node.pingSentMillis != 0) {
      return null;
    }
    ping(link, PacketType.PING);
    return link;
  }

  /** Answers a PING or a MEET. */
  void pong(Link link) {
    sendWithGossip(link, PacketType.PONG);
  }

  private void sendWithGossip(Link link, PacketType type) {
    Node peer = link.node();
    Dialect dialect = peer == null ? Dialect.UNKNOWN : peer.dialect;
    Address address = settings.announced();
    if (dialect == Dialect.REDIS_7_0 && !settings.busUsesTls()) {
      // Omit the TLS port, because Redis 7.0 assumes that a second port is the plaintext port.
      address = new Address(address.ip(), address.port(), 0, address.busPort());
    }
    Extensions extensions =
        new Extensions(true, settings.profile(), known.self().shardId(), known.nodes.forgotten());
    if (known.stored.isKept()) {
      SlotRecord record = known.announcement().record();
      String told =
          record != null && peer != null && peer.keeping == Node.Keeping.RECORD
              ? record.toldTo(peer).text()
              : "";
      extensions = extensions.withSlotRecord(told);
    }
    Body body = new Body.Nodes(gossip.select(peer), extensions.limitedTo(dialect));
    send(link, type, encode(type, body, false, address));
  }

  /** Broadcasts this node's current state in a PONG. With voters, also after its commit. */
  void broadcastPong() {
    isBroadcastWanted = true;
    broadcastCommitted();
  }

  /** Whether {@link #broadcastPong} has been called since the last call of this method. */
  boolean takeBroadcastWanted() {
    boolean wasWanted = isBroadcastWanted;
    isBroadcastWanted = false;
    return wasWanted;
  }

  void broadcastCommitted() {
    for (Node node : known.nodes.all()) {
      sendPong(node);
    }
  }

  /** Sends this node's current state to the replicas of its shard. */
  void broadcastPongToShard() {
    for (Node node : known.nodes.all()) {
      if (node.isReplica() && known.isInOwnShard(node)) {
        sendPong(node);
      }
    }
  }

  void sendPong(Node node) {
    Link link = node.outbound();
    if (link != null && node.isKnown()) {
      pong(link);
    }
  }

  void broadcastFail(Node node) {
    broadcast(PacketType.FAIL, new Body.Failure(node.id()), false);
  }

  /**
   * Corrects a node's outdated view by sending it an UPDATE with the owner's current slots and
   * config epoch.
   */
  void sendUpdate(Node staleNode, Node owner) {
    Announcement claim =
        owner == known.self()
            ? known.announcement()
            : new Announcement("", owner.configEpoch, known.slots.claimedBy(owner), null);
    if (claim.master().isEmpty()) {
      Body body = new Body.Claim(owner.id(), claim.configEpoch(), claim.slots());
      send(staleNode.outbound(), PacketType.UPDATE, body, false);
    }
  }

  /** Asks all masters to vote for this node. */
  void askForVotes(boolean forced) {
    broadcast(PacketType.VOTE_REQUEST, NOTHING, forced);
  }

  void vote(Node candidate) {
    send(candidate.outbound(), PacketType.VOTE, NOTHING, false);
  }

  /** Asks the master to pause writes for a manual failover to this node. */
  void askForHandover(Node master) {
    send(master.outbound(), PacketType.HANDOVER, NOTHING, false);
  }

  /** Forwards a Pub/Sub message to all nodes, or only to the nodes of this shard. */
  void publish(Body.Message message, boolean toShard) {
    if (!toShard) {
      broadcast(PacketType.PUBLISH, message, false);
      return;
    }
    Node master = known.self().shard();
    byte[] packet = encode(PacketType.PUBLISH_TO_SHARD, message, false);
    send(master, PacketType.PUBLISH_TO_SHARD, packet);
    for (Node replica : master.replicas()) {
      send(replica, PacketType.PUBLISH_TO_SHARD, packet);
    }
  }

  private void broadcast(PacketType type, Body body, boolean forced) {
    byte[] packet = encode(type, body, forced);
    List<Node> all = known.nodes.all();
    for (int i = 0; i < all.size(); i++) {
      send(all.get(i), type, packet);
    }
  }

  private void send(Node node, PacketType type, byte[] packet) {
    Link link = node.outbound();
    if (link != null && node.isKnown()) {
      send(link, type, packet);
    }
  }

  private void send(@Nullable Link link, PacketType type, Body body, boolean forced) {
    if (link != null) {
      send(link, type, encode(type, body, forced));
    }
  }

  private void send(Link link, PacketType type, byte[] packet) {
    // Check the queue limit for every packet, not just at each tick. Pub/Sub messages could fill
    // the heap between two ticks (law L7).
    if (link.unsentBytes() > settings.queuedBytesMax()) {
      LOG.warn(
          "Freeing the cluster bus link to {}: {} bytes are unsent, so its queued messages are"
              + " dropped",
          link.node(),
          link.unsentBytes());
      traffic.linkOverLimit();
      link.close();
    } else if (durable.sendWhenSaved(link, packet, settings.queuedBytesMax())) {
      traffic.sent(type);
    }
  }

  private byte[] encode(PacketType type, Body body, boolean forced) {
    return encode(type, body, forced, settings.announced());
  }

  private byte[] encode(PacketType type, Body body, boolean forced, Address address) {
    Node self = known.self();
    Announcement own = known.announcement();
    Set<NodeFlag> flags = self.flags;
    if (self.isMaster() && !own.master().isEmpty()) {
      // This node has been elected, but has not committed that yet.
      flags = EnumSet.copyOf(flags);
      flags.remove(NodeFlag.MASTER);
      flags.add(NodeFlag.REPLICA);
    }
    Header header =
        new Header(
            self.id(),
            own.master(),
            flags,
            address,
            known.currentEpoch,
            own.configEpoch(),
            host.offset(),
            own.slots(),
            isOk,
            isPaused,
            forced,
            host.isHidden());
    return PacketCodec.encode(new Packet(type, header, body));
  }
}

package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Body;
import dev.millrace.engine.cluster.wire.Extensions;
import dev.millrace.engine.cluster.wire.Gossip;
import dev.millrace.engine.cluster.wire.Header;
import dev.millrace.engine.cluster.wire.NodeFlag;
import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.cluster.wire.PacketType;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Processes the packets of other nodes. */
final class PacketHandler {
  private static final Logger LOG = LoggerFactory.getLogger(PacketHandler.class);

  /** How far another node's clock may be ahead of ours. */
  private static final long CLOCK_SKEW_MILLIS = 500;

  /** Flags that are local to the gossip's sender and must not be copied. */
  private static final Set<NodeFlag> SENDER_LOCAL_FLAGS =
      EnumSet.of(NodeFlag.MYSELF, NodeFlag.HANDSHAKE, NodeFlag.TO_MEET);

  private final World world;
  private final Host host;
  private final Settings settings;
  private final ClusterView known;
  private final Handlers handlers;
  private final Sender sender;
  private final DurableState durable;
  private final Addresses addresses;

  /** The components that packets are dispatched to. */
  record Handlers(
      Failures failures,
      Roles roles,
      Claims claims,
      Votes votes,
      Candidacy candidacy,
      Handover handover,
      DeliveryReceipts echoes,
      EpochCollision collision) {}

  PacketHandler(
      World world,
      Host host,
      Settings settings,
      ClusterView known,
      Handlers handlers,
      Sender sender,
      DurableState durable) {
    this.world = world;
    this.host = host;
    this.settings = settings;
    this.known = known;
    this.handlers = handlers;
    this.sender = sender;
    this.durable = durable;
    this.addresses = new Addresses(world, host, settings, known, durable);
  }

  void handle(Link link, Packet packet) {
    Header header = packet.header();
    Node expected = link.node();
    if (expected != null && expected.isKnown() && !expected.id().equals(header.sender())) {
      if (link.direction() == Link.Direction.TO) {
        addresses.markDisplaced(expected, header.sender());
      }
      link.close();
      return;
    }
    if (header.sender().equals(known.self().id())) {
      handleOwn(link, packet.type());
      return;
    }
    boolean isFirst =
        link.direction() == Link.Direction.TO ? link.pongsReceived == 0 : expected == null;
    Node from = identifySender(link, header);
    if (from != null) {
      from.dataReceivedMillis = world.now();
      known.masterData.downtime().onAnyPacket(world.now());
      if (!header.master().isEmpty()) {
        // A partition may have delayed the packet for as long as our PING has been unanswered.
        from.seenAsReplicaMillis = from.pingSentMillis == 0 ? world.now() : from.pingSentMillis;
      }
      if (from.isKnown()) {
        if (isFirst && packet.body() instanceof Body.Nodes) {
          RestoredPeers.check(from, header);
        }
        known.ownPromotion.onPacket(from, header, world.now());
        noteProgress(from, link, packet);
      }
    }
    if (packet.body() instanceof Body.Nodes nodes) {
      handleNodes(link, from, packet.type(), header, nodes);
    } else if (from != null) {
      handleFromKnown(link, from, packet);
    }
  }

  /**
   * Handles a packet that this node sent to itself, after a MEET with its own address or after
   * taking over another node's old address.
   */
  private void handleOwn(Link link, PacketType type) {
    Node handshakeNode = link.node();
    if (handshakeNode != null) {
      known.forget(handshakeNode);
    } else if (type == PacketType.PING || type == PacketType.MEET) {
      addresses.learnOwnIp(link, type);
      sender.pong(link);
    }
  }

  /**
   * Looks up the sender by ID and binds an unidentified link to it. Returns null if it is unknown.
   */
  private @Nullable Node identifySender(Link link, Header header) {
    Node from = known.nodes.find(header.sender());
    if (from != null && link.node() == null) {
      from.inbound(link);
    }
    return from;
  }

  private void noteProgress(Node from, Link link, Packet packet) {
    Header header = packet.header();
    known.observeEpoch(header.currentEpoch());
    // Record the sender's newer config epoch, with one exception. This node may be a master that
    // restarted as a replica with an old nodes.conf (see OwnPromotion). If the sender reports that,
    // the slot table must keep its old owner until the shard has a master again.
    if (header.configEpoch() > from.configEpoch && !known.ownPromotion.isReportedBy(from)) {
      // Update the sender's role first, in case it has just become a replica. A replica sends its
      // master's config epoch. If the sender were still listed as a master, its old slots would
      // wrongly get that epoch.
      if (!header.master().isEmpty()) {
        followSuccessor(from, header);
        updateRole(from, header);
      }
      from.configEpoch = header.configEpoch();
      durable.saveBeforeSending();
    }
    from.offset = header.offset();
    from.isHidden = header.hidden();
    if (header.paused() && known.self().master() == from) {
      boolean isPong = link == from.outbound() && packet.type() == PacketType.PONG;
      handlers.handover.onMasterPaused(header.offset(), isPong ? from.pingSentMillis : 0);
      handlers.candidacy.advance();
    }
  }

  /**
   * Detects a failover in this shard. If our master A reports that it now replicates from its
   * former replica B, records B as the new master at once.
   *
   * <p>B itself might never announce the failover, because it may have restarted with a nodes.conf
   * from before its promotion.
   */
  private void followSuccessor(Node from, Header header) {
    Node successor = known.nodes.find(header.master());
    if (from == known.self().master()
        && successor != null
        && successor.master() == from
        && header.slots().intersects(from.slots)) {
      handleUpdate(new Body.Claim(successor.id(), header.configEpoch(), header.slots()));
    }
  }

  private void handleFromKnown(Link link, Node from, Packet packet) {
    Header header = packet.header();
    switch (packet.body()) {
      case Body.Failure failure -> {
        Node failed = known.nodes.find(failure.node());
        if (failed != null && !failed.hasFailed() && failed != known.self()) {
          LOG.info("FAIL message received about {} from {}", failed, from);
          handlers.failures.failed(failed);
        }
      }
      case Body.Message message ->
          host.deliver(message, packet.type() == PacketType.PUBLISH_TO_SHARD);
      case Body.Claim claim -> handleUpdate(claim);
      case Body.Nothing _ -> {
        switch (packet.type()) {
          case VOTE_REQUEST -> handlers.votes.onRequest(from, header);
          case VOTE -> handlers.candidacy.onVote(from, header.currentEpoch());
          case HANDOVER -> {
            if (from.master() == known.self()) {
              handlers.handover.onRequest(from, link);
            }
          }
          default -> {}
        }
      }
      case Body.Nodes _ -> throw new AssertionError("was taken before");
    }
  }

  /** Handles an UPDATE, which a peer sends when we claim slots that another node owns. */
  private void handleUpdate(Body.Claim claim) {
    Node owner = known.nodes.find(claim.node());
    if (owner != null && owner != known.self() && owner.configEpoch < claim.configEpoch()) {
      handlers.roles.markMaster(owner);
      owner.configEpoch = claim.configEpoch();
      durable.saveBeforeSending();
      handlers.claims.onUpdate(owner, claim.configEpoch(), claim.slots());
    }
  }

  private void handleNodes(
      Link link, @Nullable Node from, PacketType type, Header header, Body.Nodes nodes) {
    if (from != null) {
      from.dialect = nodes.extensions().dialect();
    }
    if (type != PacketType.PONG) {
      addresses.learnOwnIp(link, type);
      if (from == null && type == PacketType.MEET) {
        meet(link, header);
      }
      sender.pong(link);
    } else {
      link.pongsReceived++;
      handlers.echoes.onPong();
    }
    if (link.direction() == Link.Direction.TO && !completeHandshake(link, from, header)) {
      return;
    }
    if (from != null && type != PacketType.PONG && from.isKnown()) {
      addresses.updateFromPacket(from, link, header);
    }
    Node peer = link.node();
    if (link.direction() == Link.Direction.TO && type == PacketType.PONG && peer != null) {
      peer.pongReceivedMillis = world.now();
      peer.pingSentMillis = 0;
      handlers.failures.reached(peer);
    }
    if (from != null) {
      from.set(NodeFlag.NO_FAILOVER, header.flags().contains(NodeFlag.NO_FAILOVER));
      from.deniesPromotion =
          RestoredPeers.deniesPromotion(from, header, known.nodes.find(header.master()));
      if (from == known.self().master()) {
        known.masterData.onPacket(from.deniesPromotion, world.now());
        known.masterData.onState(header.ok());
      }
      if (!from.deniesPromotion) {
        boolean wasOwnReplica = from.master() == known.self();
        // The shard tells a failover from a slot move. A promoted replica keeps its master's.
        updateShard(from, nodes.extensions().shardId());
        updateRole(from, header);
        if (wasOwnReplica && from.isMaster()) {
          handlers.claims.promoted(from, header.configEpoch(), header.slots());
        }
        updateSlots(from, header);
      }
      nodes.gossip().forEach(one -> handleGossip(from, one, nodes.gossip()));
      handleExtensions(from, nodes.extensions());
    }
  }

  private void updateShard(Node from, String shardId) {
    if (from.isMaster() && !shardId.isEmpty() && !shardId.equals(from.shardId())) {
      from.shardId(shardId);
      durable.changed();
    }
  }

  private void handleExtensions(Node from, Extensions extensions) {
    updateShard(from, extensions.shardId());
    // Keep the names and addresses that a peer announced before its restart.
    if (!extensions.isWithheld() && !from.profile().equals(extensions.profile())) {
      from.profile(extensions.profile());
      durable.changed();
    }
    extensions.forgotten().forEach(this::handleForgotten);
  }

  private void handleForgotten(String id, long seconds) {
    Node gone = known.nodes.find(id);
    if (gone == known.self()
        || (gone != null && gone == known.self().master())
        || known.nodes.isReadmitted(id)) {
      return;
    }
    known.nodes.ban(id, Math.min(seconds, settings.blacklistTtl()));
    if (gone != null && known.nodes.isForgotten(id)) {
      LOG.info("Forgetting node {}, as another node has", gone);
      host.forgot(gone.address());
      known.forget(gone);
      durable.changed();
    }
  }

  /**
   * Starts a handshake with the unknown sender of a MEET. The new node has a random ID until its
   * reply supplies the real one.
   */
  private void meet(Link link, Header header) {
    Node handshakeNode =
        new Node(RandomId.next(world), EnumSet.of(NodeFlag.HANDSHAKE), world.now());
    handshakeNode.address(Addresses.ofSender(link, header));
    known.nodes.add(handshakeNode);
  }

  /**
   * Completes a pending handshake by replacing the node's temporary ID with its real ID. Returns
   * false if the link is closed, as happens when the node turns out to be known already.
   */
  private boolean completeHandshake(Link link, @Nullable Node from, Header header) {
    Node peer = link.node();
    if (peer == null || peer.isKnown()) {
      return peer != null;
    }
    if (from != null) {
      // The handshake has reached a node that is already known. Update that node's address, and
      // drop the temporary handshake entry.
      addresses.updateFromPacket(from, link, header);
      known.forget(peer);
      return false;
    }
    known.nodes.rename(peer, header.sender());
    known.nodes.readmit(peer.id(), settings.blacklistTtl());
    peer.set(NodeFlag.HANDSHAKE, false);
    peer.set(NodeFlag.MASTER, header.flags().contains(NodeFlag.MASTER));
    peer.set(NodeFlag.REPLICA, header.flags().contains(NodeFlag.REPLICA));
    LOG.info("Node {} joined the cluster", peer);
    durable.changed();
    return true;
  }

  private void updateRole(Node from, Header header) {
    if (header.master().isEmpty()) {
      handlers.roles.markMaster(from);
    } else {
      handlers.roles.markReplica(from, known.nodes.find(header.master()));
    }
  }

  private void updateSlots(Node from, Header header) {
    Node self = known.self();
    Node owner = from.shard();
    if (!header.slots().equals(owner.slots)) {
      if (from.isMaster()) {
        handlers.claims.onClaim(from, header.configEpoch(), header.slots());
      }
      handlers.claims.sendUpdates(from, header.configEpoch(), header.slots());
    } else if (owner == from) {
      // Record that the sender still serves its slots. Skip a packet with an outdated config epoch,
      // because it may have been delayed. The exception is a sender whose slots are marked as
      // abandoned: it may have been restored from a backup, and would then send the outdated epoch
      // forever.
      if (header.configEpoch() == from.configEpoch || known.abandonedSlots.hasAnyOf(from)) {
        known.slots.claimedAll(from);
      }
    } else if (owner.hasSlots() && header.configEpoch() < owner.configEpoch) {
      // The sender is a replica whose master was restored from old data, so its config epoch is
      // outdated. Send it the current epoch in an UPDATE, or it could not win an election.
      sender.sendUpdate(from, owner);
    }
    if (header.configEpoch() == self.configEpoch) {
      handlers.collision.onCollision(from);
    }
  }

  private void handleGossip(Node from, Gossip gossip, List<Gossip> all) {
    Node subject = known.nodes.find(gossip.node());
    boolean reached = !gossip.isFailing();
    if (subject == null) {
      addFromGossip(gossip);
      return;
    }
    if (subject == known.self()) {
      if (!reached && from == subject.master()) {
        known.masterData.downtime().onReportedFailing(world.now());
      }
      return;
    }
    if (from.isMaster()) {
      if (reached) {
        handlers.failures.removeReport(subject, from);
      } else {
        handlers.failures.addReport(subject, from, gossip.silentMillis(all));
      }
    }
    if (!reached) {
      return;
    }
    long pongMillis = gossip.pongReceivedSeconds() * 1000;
    if (subject == known.self().master() && gossip.pingSentSeconds() == 0) {
      known.masterData.downtime().onGossip(Math.min(pongMillis, world.now()));
    }
    if (subject.pingSentMillis == 0
        && handlers.failures.failureReports(subject) == 0
        && pongMillis > subject.pongReceivedMillis
        && pongMillis <= world.now() + CLOCK_SKEW_MILLIS) {
      subject.pongReceivedMillis = pongMillis;
    }
    addresses.updateFromGossip(subject, gossip);
  }

  /** Adds an unknown node from a known node's gossip, because it belongs to the same cluster. */
  private void addFromGossip(Gossip gossip) {
    if (gossip.flags().contains(NodeFlag.NO_ADDRESS) || known.nodes.isForgotten(gossip.node())) {
      return;
    }
    Node node = new Node(gossip.node(), gossip.flags(), world.now());
    node.flags.removeAll(SENDER_LOCAL_FLAGS);
    node.address(gossip.address());
    node.needsMeet = true;
    known.nodes.add(node);
    durable.changed();
  }
}

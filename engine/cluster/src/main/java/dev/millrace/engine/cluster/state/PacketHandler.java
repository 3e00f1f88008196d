package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.Body;
import dev.millrace.engine.cluster.wire.Dialect;
import dev.millrace.engine.cluster.wire.Extensions;
import dev.millrace.engine.cluster.wire.Gossip;
import dev.millrace.engine.cluster.wire.Header;
import dev.millrace.engine.cluster.wire.NodeFlag;
import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.cluster.wire.PacketType;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Takes up what other nodes say. */
final class PacketHandler {
  private static final Logger LOG = LoggerFactory.getLogger(PacketHandler.class);

  /** So far may another's clock be ahead of ours. */
  private static final long CLOCK_MILLIS = 500;

  /** What a node is to the one who tells of it, and not to us. */
  private static final Set<NodeFlag> OF_THE_TELLER =
      EnumSet.of(NodeFlag.MYSELF, NodeFlag.HANDSHAKE, NodeFlag.TO_MEET);

  private final World world;
  private final Host host;
  private final Settings settings;
  private final Knowledge known;
  private final Deciders deciders;
  private final Sender sender;
  private final DurableState durable;

  /** Those who decide what follows from it. */
  record Deciders(
      Failures failures,
      Roles roles,
      Claims claims,
      Votes votes,
      Candidacy candidacy,
      Handover handover,
      Echoes echoes) {}

  PacketHandler(
      World world,
      Host host,
      Settings settings,
      Knowledge known,
      Deciders deciders,
      Sender sender,
      DurableState durable) {
    this.world = world;
    this.host = host;
    this.settings = settings;
    this.known = known;
    this.deciders = deciders;
    this.sender = sender;
    this.durable = durable;
  }

  void take(Link link, Packet packet) {
    Header header = packet.header();
    boolean isFirst =
        link.direction() == Link.Direction.TO ? link.answers == 0 : link.node() == null;
    Node from = whoSends(link, header);
    if (from != null) {
      from.heardMillis = world.now();
      if (from.isKnown()) {
        if (isFirst && packet.body() instanceof Body.Nodes && from.id().equals(header.sender())) {
          RestoredPeers.check(from, header);
        }
        noteProgress(from, link, packet);
      }
    }
    if (packet.body() instanceof Body.Nodes nodes) {
      takeNodes(link, from, packet.type(), header, nodes);
    } else if (from != null) {
      takeFromKnown(link, from, packet);
    }
  }

  /** The sender, if it is known by its ID; its connection is known with it from then on. */
  private @Nullable Node whoSends(Link link, Header header) {
    Node other = link.node();
    if (other != null && other.isKnown()) {
      return other;
    }
    Node from = known.nodes.find(header.sender());
    if (from != null && other == null) {
      from.from(link);
    }
    return from;
  }

  private void noteProgress(Node from, Link link, Packet packet) {
    Header header = packet.header();
    known.heardOf(header.currentEpoch());
    if (header.configEpoch() > from.configEpoch) {
      // A replica sends its master's epoch, which must not count for slots that it has lost.
      if (!header.master().isEmpty() && from != known.self() && from.id().equals(header.sender())) {
        takeRole(from, header);
      }
      from.configEpoch = header.configEpoch();
      durable.promised();
    }
    from.offset = header.offset();
    if (header.paused() && known.self().master() == from) {
      boolean answers = link == from.to() && packet.type() == PacketType.PONG;
      deciders.handover.masterStands(header.offset(), answers ? from.pingSentMillis : 0);
      deciders.candidacy.advance();
    }
  }

  private void takeFromKnown(Link link, Node from, Packet packet) {
    Header header = packet.header();
    switch (packet.body()) {
      case Body.Failure failure -> {
        Node failed = known.nodes.find(failure.node());
        if (failed != null && !failed.hasFailed() && failed != known.self()) {
          LOG.info("FAIL message received about {} from {}", failed, from);
          deciders.failures.failed(failed);
        }
      }
      case Body.Message message ->
          host.deliver(message, packet.type() == PacketType.PUBLISH_TO_SHARD);
      case Body.Claim claim -> takeClaim(claim);
      case Body.Nothing _ -> {
        switch (packet.type()) {
          case VOTE_REQUEST -> deciders.votes.asked(from, header);
          case VOTE -> deciders.candidacy.votedBy(from, header.currentEpoch());
          case HANDOVER -> {
            if (from.master() == known.self()) {
              deciders.handover.askedBy(from, link);
            }
          }
          default -> {}
        }
      }
      case Body.Nodes _ -> throw new AssertionError("was taken before");
    }
  }

  /** Another has found that we claim slots which are somebody else's. */
  private void takeClaim(Body.Claim claim) {
    Node owner = known.nodes.find(claim.node());
    if (owner != null && owner.configEpoch < claim.configEpoch()) {
      deciders.roles.isMaster(owner);
      owner.configEpoch = claim.configEpoch();
      durable.promised();
      deciders.claims.heard(owner, claim.configEpoch(), claim.slots());
    }
  }

  private void takeNodes(
      Link link, @Nullable Node from, PacketType type, Header header, Body.Nodes nodes) {
    if (from != null) {
      from.dialect = nodes.extensions().dialect();
    }
    if (type != PacketType.PONG) {
      findOwnAddress(link, type);
      if (from == null && type == PacketType.MEET) {
        meet(link, header);
      }
      sender.answer(link);
    } else {
      link.answers++;
      deciders.echoes.heard();
    }
    if (link.direction() == Link.Direction.TO && !isWhoWeAsked(link, from, header)) {
      return;
    }
    if (from != null && type == PacketType.PING && from.isKnown()) {
      updateAddress(from, link, header);
    }
    Node asked = link.node();
    if (link.direction() == Link.Direction.TO && type == PacketType.PONG && asked != null) {
      asked.pongReceivedMillis = world.now();
      asked.pingSentMillis = 0;
      deciders.failures.reached(asked);
    }
    if (from != null && from != known.self()) {
      from.set(NodeFlag.NO_FAILOVER, header.flags().contains(NodeFlag.NO_FAILOVER));
      boolean forgotPromotion = hasForgottenItsPromotion(from, header);
      if (from == known.self().master()) {
        known.masterData.heard(forgotPromotion, world.now());
      }
      if (!forgotPromotion) {
        takeRole(from, header);
        takeSlots(from, header);
      }
      nodes.known().forEach(one -> takeGossip(from, one));
      takeExtensions(from, nodes.extensions());
    }
  }

  private void takeExtensions(Node from, Extensions extensions) {
    String shardId = extensions.shardId();
    if (from.isMaster() && !shardId.isEmpty() && !shardId.equals(from.shardId())) {
      from.shardId(shardId);
      durable.changed();
    }
    // After a restart, a later version sends no extensions until it has heard from this node.
    boolean isWithheld = shardId.isEmpty() && extensions.dialect() != Dialect.REDIS_7_0;
    if (!isWithheld && !from.profile().equals(extensions.profile())) {
      from.profile(extensions.profile());
      durable.changed();
    }
    extensions.forgotten().forEach(this::takeForgotten);
  }

  private void takeForgotten(String id, long seconds) {
    Node gone = known.nodes.find(id);
    if (gone == known.self() || (gone != null && gone == known.self().master())) {
      return;
    }
    known.nodes.ban(id, Math.min(seconds, settings.blacklistTtl()));
    if (gone != null && known.nodes.isForgotten(id)) {
      LOG.info("Forgetting node {}, as another node has", gone);
      known.forget(gone);
      durable.changed();
    }
  }

  /** Others reach us where their MEET came to. */
  private void findOwnAddress(Link link, PacketType type) {
    Node self = known.self();
    String ip = link.ownIp();
    if ((type == PacketType.MEET || self.address().ip().isEmpty())
        && settings.announced().ip().isEmpty()
        && !ip.isEmpty()
        && !ip.equals(self.address().ip())) {
      LOG.info("IP address for this node updated to {}", ip);
      self.address(self.address().at(ip));
      durable.changed();
    }
  }

  /** Somebody wants to be known: who it is shows when it answers. */
  private void meet(Link link, Header header) {
    Node stranger = new Node(RandomId.next(world), EnumSet.of(NodeFlag.HANDSHAKE), world.now());
    stranger.address(whereIs(link, header));
    known.nodes.add(stranger);
  }

  private static Address whereIs(Link link, Header header) {
    Address announced = header.address();
    return announced.ip().isEmpty() ? announced.at(link.peerIp()) : announced;
  }

  /** Whether the one who answers is the node that we have connected to. */
  private boolean isWhoWeAsked(Link link, @Nullable Node from, Header header) {
    Node asked = link.node();
    if (asked == null) {
      return false;
    }
    if (!asked.isKnown()) {
      if (from != null) {
        // It has been known all the time, perhaps at another address.
        if (from != known.self()) {
          updateAddress(from, link, header);
        }
        known.forget(asked);
        return false;
      }
      known.nodes.rename(asked, header.sender());
      asked.set(NodeFlag.HANDSHAKE, false);
      asked.set(NodeFlag.MASTER, header.flags().contains(NodeFlag.MASTER));
      asked.set(NodeFlag.REPLICA, header.flags().contains(NodeFlag.REPLICA));
      LOG.info("Node {} joined the cluster", asked);
      durable.changed();
      return true;
    }
    if (!asked.id().equals(header.sender())) {
      LOG.info(
          "Node {} is no longer at its address: node {} replied instead", asked, header.sender());
      asked.set(NodeFlag.NO_ADDRESS, true);
      asked.address(Address.UNKNOWN);
      link.close();
      durable.changed();
      return false;
    }
    return true;
  }

  private void updateAddress(Node node, Link link, Header header) {
    Address where = whereIs(link, header);
    if (link == node.to() || where.ip().isEmpty() || where.equals(node.address())) {
      return;
    }
    moved(node, where);
  }

  /** A node is somewhere else: we connect to it anew, and follow it there if it is our master. */
  private void moved(Node node, Address where) {
    node.address(where);
    node.set(NodeFlag.NO_ADDRESS, false);
    LOG.info("Address updated for node {}", node);
    Link old = node.to();
    if (old != null) {
      old.close();
    }
    if (known.self().master() == node) {
      host.follow(where);
    }
    durable.changed();
  }

  /**
   * Whether a master claims to follow one of its own replicas, though no failover has raised the
   * epoch: it runs on a nodes.conf from before its promotion. Believing it would leave two replicas
   * of each other, and the slots without an owner. After a real failover {@link #noteProgress} has
   * already made it a replica, which has no slots.
   */
  private boolean hasForgottenItsPromotion(Node from, Header header) {
    Node followed = known.nodes.find(header.master());
    return followed != null && followed.master() == from && from.hasSlots();
  }

  private void takeRole(Node from, Header header) {
    if (header.master().isEmpty()) {
      deciders.roles.isMaster(from);
    } else {
      deciders.roles.isReplica(from, known.nodes.find(header.master()));
    }
  }

  private void takeSlots(Node from, Header header) {
    Node self = known.self();
    Node owner = from.shard();
    if (!header.slots().equals(owner.slots)) {
      if (from.isMaster()) {
        deciders.claims.heard(from, header.configEpoch(), header.slots());
      }
      deciders.claims.correct(from, header.configEpoch(), header.slots());
    }
    // Two masters by one epoch: nobody could say who of them has a slot that both claim.
    if (self.isMaster()
        && from.isMaster()
        && header.configEpoch() == self.configEpoch
        && !known.hasReservedEpoch
        && self.id().compareTo(from.id()) < 0) {
      known.takeNextEpoch();
      LOG.info("configEpoch collision with node {}. configEpoch set to {}", from, self.configEpoch);
      durable.promised();
    }
  }

  private void takeGossip(Node from, Gossip told) {
    Node about = known.nodes.find(told.node());
    Set<NodeFlag> flags = told.flags();
    boolean reached = !flags.contains(NodeFlag.FAILED) && !flags.contains(NodeFlag.SUSPECTED);
    if (about == null) {
      takeUnknown(told);
      return;
    }
    if (about == known.self()) {
      return;
    }
    if (from.isMaster()) {
      if (reached) {
        deciders.failures.acquitted(about, from);
      } else {
        deciders.failures.accused(about, from);
      }
    }
    if (!reached) {
      return;
    }
    long answered = told.pongReceivedSeconds() * 1000;
    if (about.pingSentMillis == 0
        && deciders.failures.accusers(about) == 0
        && answered > about.pongReceivedMillis
        && answered <= world.now() + CLOCK_MILLIS) {
      about.pongReceivedMillis = answered;
    }
    if (about.isOutOfOrder()
        && !flags.contains(NodeFlag.NO_ADDRESS)
        && !about.address().equals(told.address())) {
      // Others reach it there.
      moved(about, told.address());
    }
  }

  /** A node that we know tells of one that we do not: it is one of ours. */
  private void takeUnknown(Gossip told) {
    if (told.flags().contains(NodeFlag.NO_ADDRESS) || known.nodes.isForgotten(told.node())) {
      return;
    }
    Node node = new Node(told.node(), told.flags(), world.now());
    node.flags.removeAll(OF_THE_TELLER);
    node.address(told.address());
    known.nodes.add(node);
    durable.changed();
  }
}

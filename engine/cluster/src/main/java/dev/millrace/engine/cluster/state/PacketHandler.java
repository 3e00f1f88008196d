package dev.millrace.engine.cluster.state;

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
  private final Knowledge known;
  private final Deciders deciders;
  private final Sender sender;
  private final DurableState durable;
  private final Addresses addresses;

  /** The components that packets are dispatched to. */
  record Deciders(
      Failures failures,
      Roles roles,
      Claims claims,
      Votes votes,
      Candidacy candidacy,
      Handover handover,
      Echoes echoes,
      EpochCollision collision) {}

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
    this.addresses = new Addresses(world, host, settings, known, durable);
  }

  void take(Link link, Packet packet) {
    Header header = packet.header();
    Node expected = link.node();
    if (expected != null && expected.isKnown() && !expected.id().equals(header.sender())) {
      if (link.direction() == Link.Direction.TO) {
        addresses.taken(expected, header.sender());
      }
      link.close();
      return;
    }
    if (header.sender().equals(known.self().id())) {
      takeOwn(link, packet.type());
      return;
    }
    boolean isFirst = link.direction() == Link.Direction.TO ? link.answers == 0 : expected == null;
    Node from = identifySender(link, header);
    if (from != null) {
      from.heardMillis = world.now();
      if (from.isKnown()) {
        if (isFirst && packet.body() instanceof Body.Nodes) {
          RestoredPeers.check(from, header);
        }
        known.ownPromotion.heard(from, header, world.now());
        noteProgress(from, link, packet);
      }
    }
    if (packet.body() instanceof Body.Nodes nodes) {
      takeNodes(link, from, packet.type(), header, nodes);
    } else if (from != null) {
      takeFromKnown(link, from, packet);
    }
  }

  /**
   * Handles a packet that this node sent to itself, after a MEET with its own address or after
   * taking over another node's old address.
   */
  private void takeOwn(Link link, PacketType type) {
    Node stranger = link.node();
    if (stranger != null) {
      known.forget(stranger);
    } else if (type == PacketType.PING || type == PacketType.MEET) {
      addresses.reachedBy(link, type);
      sender.answer(link);
    }
  }

  /**
   * Looks up the sender by ID and binds an unidentified link to it. Returns null if it is unknown.
   */
  private @Nullable Node identifySender(Link link, Header header) {
    Node from = known.nodes.find(header.sender());
    if (from != null && link.node() == null) {
      from.from(link);
    }
    return from;
  }

  private void noteProgress(Node from, Link link, Packet packet) {
    Header header = packet.header();
    known.heardOf(header.currentEpoch());
    // Record the sender's newer config epoch. Skip this if the sender is telling this node about a
    // promotion that this node has forgotten (see OwnPromotion). The local slot table must then
    // keep the former master as the owner until the roles are resolved.
    if (header.configEpoch() > from.configEpoch && !known.ownPromotion.isToldBy(from)) {
      // Record the sender's role before its epoch. If the sender has just become a replica, the
      // epoch in the header is its master's. That epoch must not apply to the slots that the sender
      // used to own.
      if (!header.master().isEmpty()) {
        followSuccessor(from, header);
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

  /**
   * Detects a failover from a packet of the old master: this node's master says that it now follows
   * one of its own replicas. That successor is recorded as the new master at once.
   *
   * <p>Waiting for the successor's own announcement could take forever, because it may have
   * restarted with a nodes.conf from before its promotion.
   */
  private void followSuccessor(Node from, Header header) {
    Node successor = known.nodes.find(header.master());
    if (from == known.self().master()
        && successor != null
        && successor.master() == from
        && header.slots().intersects(from.slots)) {
      takeClaim(new Body.Claim(successor.id(), header.configEpoch(), header.slots()));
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

  /** Handles an UPDATE, which a peer sends when we claim slots that another node owns. */
  private void takeClaim(Body.Claim claim) {
    Node owner = known.nodes.find(claim.node());
    if (owner != null && owner != known.self() && owner.configEpoch < claim.configEpoch()) {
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
      addresses.reachedBy(link, type);
      if (from == null && type == PacketType.MEET) {
        meet(link, header);
      }
      sender.answer(link);
    } else {
      link.answers++;
      deciders.echoes.heard();
    }
    if (link.direction() == Link.Direction.TO && !completeHandshake(link, from, header)) {
      return;
    }
    if (from != null && type != PacketType.PONG && from.isKnown()) {
      addresses.heard(from, link, header);
    }
    Node asked = link.node();
    if (link.direction() == Link.Direction.TO && type == PacketType.PONG && asked != null) {
      asked.pongReceivedMillis = world.now();
      asked.pingSentMillis = 0;
      deciders.failures.reached(asked);
    }
    if (from != null) {
      from.set(NodeFlag.NO_FAILOVER, header.flags().contains(NodeFlag.NO_FAILOVER));
      from.deniesPromotion =
          RestoredPeers.deniesPromotion(from, header, known.nodes.find(header.master()));
      if (from == known.self().master()) {
        known.masterData.heard(from.deniesPromotion, world.now());
      }
      if (!from.deniesPromotion) {
        boolean wasOwnReplica = from.master() == known.self();
        takeRole(from, header);
        if (wasOwnReplica && from.isMaster()) {
          deciders.claims.promoted(from, header.configEpoch(), header.slots());
        }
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
    // If the packet has no extensions, keep the names and addresses that the peer announced
    // earlier. After a restart, a peer newer than Redis 7.0 omits its extensions until it hears
    // from this node.
    boolean isWithheld = shardId.isEmpty() && extensions.dialect() != Dialect.REDIS_7_0;
    if (!isWithheld && !from.profile().equals(extensions.profile())) {
      from.profile(extensions.profile());
      durable.changed();
    }
    extensions.forgotten().forEach(this::takeForgotten);
  }

  private void takeForgotten(String id, long seconds) {
    Node gone = known.nodes.find(id);
    if (gone == known.self()
        || (gone != null && gone == known.self().master())
        || known.nodes.isReadmitted(id)) {
      return;
    }
    known.nodes.ban(id, Math.min(seconds, settings.blacklistTtl()));
    if (gone != null && known.nodes.isForgotten(id)) {
      LOG.info("Forgetting node {}, as another node has", gone);
      known.forget(gone);
      durable.changed();
    }
  }

  /**
   * Starts a handshake with the unknown sender of a MEET. The new node has a random ID until its
   * reply supplies the real one.
   */
  private void meet(Link link, Header header) {
    Node stranger = new Node(RandomId.next(world), EnumSet.of(NodeFlag.HANDSHAKE), world.now());
    stranger.address(Addresses.ofSender(link, header));
    known.nodes.add(stranger);
  }

  /**
   * Completes a pending handshake by replacing the node's temporary ID with its real ID. Returns
   * false if the link is closed, as happens when the node turns out to be known already.
   */
  private boolean completeHandshake(Link link, @Nullable Node from, Header header) {
    Node asked = link.node();
    if (asked == null || asked.isKnown()) {
      return asked != null;
    }
    if (from != null) {
      // The handshake has reached a node that is already known. Update that node's address, and
      // drop the temporary handshake entry.
      addresses.heard(from, link, header);
      known.forget(asked);
      return false;
    }
    known.nodes.rename(asked, header.sender());
    known.nodes.readmit(asked.id(), settings.blacklistTtl());
    asked.set(NodeFlag.HANDSHAKE, false);
    asked.set(NodeFlag.MASTER, header.flags().contains(NodeFlag.MASTER));
    asked.set(NodeFlag.REPLICA, header.flags().contains(NodeFlag.REPLICA));
    LOG.info("Node {} joined the cluster", asked);
    durable.changed();
    return true;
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
    } else if (owner == from) {
      // Ignore a claim whose epoch is older than the sender's recorded epoch, because the packet
      // may have been delayed. But accept it if the sender's slots count as abandoned. The sender
      // may have been restored from a backup, and would then never send a newer epoch.
      if (header.configEpoch() == from.configEpoch || known.abandonedSlots.hasAnyOf(from)) {
        known.slots.claimedAll(from);
      }
    } else if (owner.hasSlots() && header.configEpoch() < owner.configEpoch) {
      // The sender is a replica with an outdated config epoch, which it got from a master that was
      // restored from old data. It could not win an election with that epoch, so send it an UPDATE.
      sender.correct(from, owner);
    }
    if (header.configEpoch() == self.configEpoch) {
      deciders.collision.heard(from);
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
        && answered <= world.now() + CLOCK_SKEW_MILLIS) {
      about.pongReceivedMillis = answered;
    }
    addresses.told(about, told);
  }

  /** Adds an unknown node from a known node's gossip, because it belongs to the same cluster. */
  private void takeUnknown(Gossip told) {
    if (told.flags().contains(NodeFlag.NO_ADDRESS) || known.nodes.isForgotten(told.node())) {
      return;
    }
    Node node = new Node(told.node(), told.flags(), world.now());
    node.flags.removeAll(SENDER_LOCAL_FLAGS);
    node.address(told.address());
    node.needsIntroduction = true;
    known.nodes.add(node);
    durable.changed();
  }
}

package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.NodeFlag;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.promotion.PromotionRefusal;
import dev.millrace.engine.promotion.PromotionRequest;
import dev.millrace.engine.promotion.PromotionRequest.Kind;
import dev.millrace.engine.promotion.PromotionRequest.Mechanism;
import dev.millrace.engine.promotion.PromotionRule;
import java.util.EnumSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The CLUSTER subcommands that change the membership or this node's role. Each fails with a {@link
 * CommandError} that has Redis's message.
 */
public final class Changes {
  private static final Logger LOG = LoggerFactory.getLogger(Changes.class);

  /** The modes of CLUSTER FAILOVER. */
  public enum Failover {
    /** The default: coordinated with the master, so no write is lost. */
    AGREED,

    /** FORCE: needs votes from the other masters, but no cooperation from this replica's master. */
    FORCED,

    /** TAKEOVER: needs no agreement from any node. */
    TAKEN
  }

  private final World world;
  private final Host host;
  private final Settings settings;
  private final ClusterView known;
  private final Roles roles;
  private final Handover handover;
  private final Candidacy candidacy;
  private final DurableState durable;
  private final SlotChanges slots;

  Changes(
      World world,
      Host host,
      Settings settings,
      ClusterView known,
      Roles roles,
      Handover handover,
      Candidacy candidacy,
      DurableState durable,
      SlotChanges slots) {
    this.world = world;
    this.host = host;
    this.settings = settings;
    this.known = known;
    this.roles = roles;
    this.handover = handover;
    this.candidacy = candidacy;
    this.durable = durable;
    this.slots = slots;
  }

  /** Returns the subcommands that change hash slots and the config epoch. */
  public SlotChanges slots() {
    return slots;
  }

  private static CommandError refused(String text) {
    return new CommandError("ERR " + text);
  }

  /**
   * Starts a handshake with a node.
   *
   * @param ip the normalized IP address, or empty if it is invalid
   * @param shown the address as the user wrote it
   */
  public void meet(String ip, long port, long busPort, String shown) {
    if (ip.isEmpty() || !isPort(port) || !isPort(busPort)) {
      throw refused("Invalid node address specified: " + shown);
    }
    Address address = new Address(ip, (int) port, 0, (int) busPort);
    for (Node node : known.nodes.all()) {
      if (!node.isKnown() && node.address().equals(address)) {
        return;
      }
    }
    Node node =
        new Node(
            RandomId.next(world), EnumSet.of(NodeFlag.HANDSHAKE, NodeFlag.TO_MEET), world.now());
    node.address(address);
    known.nodes.add(node);
  }

  private static boolean isPort(long port) {
    return port > 0 && port <= Address.PORT_MAX;
  }

  /** Forgets a node and ignores gossip about it for {@code cluster-blacklist-ttl}. */
  public void forget(String id) {
    if (known.nodes.find(id) == null && known.nodes.isForgotten(id)) {
      // The node is already forgotten, so report success. This happens when a tool sends CLUSTER
      // FORGET to every node, and another node's gossip arrives here before the command.
      return;
    }
    Node node = known.nodes.require(id, "Unknown node ");
    if (node == known.self()) {
      throw refused("I tried hard but I can't forget myself...");
    }
    if (known.self().master() == node) {
      throw refused("Can't forget my master!");
    }
    known.nodes.ban(node.id(), settings.blacklistTtl());
    host.forgot(node.address());
    known.forget(node);
    durable.changed();
  }

  /** Makes this node a replica of the given master. */
  public void replicate(String id) {
    Node self = known.self();
    Node node = known.nodes.require(id, "Unknown node ");
    if (node == self) {
      throw refused("Can't replicate myself");
    }
    if (node.isReplica()) {
      throw refused("I can only replicate a master, not a replica.");
    }
    if (self.isMaster() && (self.hasSlots() || host.keys() != 0)) {
      throw refused("To set a master the node must be empty and without assigned slots.");
    }
    roles.follow(node);
  }

  /** Starts a manual failover to this replica. */
  public void failover(Failover mode) {
    Node self = known.self();
    Node master = self.master();
    if (self.isMaster()) {
      throw refused("You should send CLUSTER FAILOVER to a replica");
    }
    if (master == null) {
      throw refused("I'm a replica but my master is unknown to me");
    }
    if (mode == Failover.AGREED && (master.hasFailed() || master.outbound() == null)) {
      throw refused("Master is down or failed, please use CLUSTER FAILOVER FORCE");
    }

    if (mode != Failover.TAKEN && known.masterData.hasOrphanedKeys()) {
      throw refused(known.masterData.fault());
    }
    if (mode != Failover.TAKEN) {
      requireFit(mode == Failover.AGREED ? Kind.PLANNED : Kind.FORCED);
    }
    LOG.info("Manual failover user request accepted: {}", mode);
    candidacy.clearRetryDelay();
    switch (mode) {
      case AGREED -> handover.begin(master);
      case FORCED -> handover.force();
      case TAKEN -> {
        slots.bumpEpoch();
        roles.replaceMaster();
      }
    }
    candidacy.advance();
  }

  private void requireFit(Kind kind) {
    PromotionRefusal refusal =
        PromotionRule.refusal(host.facts(), PromotionRequest.ofAnyAge(Mechanism.CLUSTER, kind));
    if (refusal != null) {
      String text = "This replica is not ready to replace its master: " + refusal.message();
      LOG.warn("Manual failover refused. {}", text);
      throw refused(text);
    }
  }

  /**
   * Takes over the slots of the given master without an election. This node must be a master
   * without slots, and must already have the other master's keys.
   */
  public void takeOverFrom(Node former) {
    roles.follow(former);
    failover(Failover.TAKEN);
  }

  /** Forgets all other nodes and slots. A hard reset also changes the ID and zeroes the epochs. */
  public void reset(boolean hard) {
    Node self = known.self();
    if (self.isMaster() && host.keys() != 0) {
      throw refused("CLUSTER RESET can't be called with master nodes containing keys");
    }
    if (self.isReplica()) {
      roles.markMaster(self);
      self.shardId(RandomId.next(world));
      host.promote();
      host.flush();
    }
    known.slots.clearMigrations();
    handover.end();
    for (int slot = 0; slot < SlotTable.SLOTS; slot++) {
      known.slots.free(slot);
    }
    for (Node node : known.nodes.copy()) {
      if (node != self) {
        known.forget(node);
      }
    }
    known.nodes.liftBans();
    if (known.leader != null) {
      known.leader.reset();
    }
    if (hard) {
      self.shardId("");
      known.currentEpoch = 0;
      known.lastVoteEpoch = 0;
      self.configEpoch = 0;
      known.nodes.rename(self, RandomId.next(world));
      LOG.info("Node hard reset, now I'm {}", self.id());
    }
    durable.saveBeforeSending();
  }

  /** Saves nodes.conf, then calls {@code then} with null on success or with the error. */
  public void save(Consumer<@Nullable String> then) {
    durable.save(then);
  }

  /** Like {@link #save}, but leaves a file that is already current as it is. */
  public void saveChanges(Consumer<@Nullable String> then) {
    durable.saveChanges(then);
  }
}

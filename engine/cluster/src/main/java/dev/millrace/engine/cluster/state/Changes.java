package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.NodeFlag;
import dev.millrace.engine.command.CommandError;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What users change by CLUSTER. Each refuses by a {@link CommandError} in Redis's words. */
public final class Changes {
  private static final Logger LOG = LoggerFactory.getLogger(Changes.class);

  /** How a replica is made the master. */
  public enum Failover {
    /** Master and replica agree, and no write is lost. */
    AGREED,

    /** Without the master, by the other masters' votes. */
    FORCED,

    /** Without anybody. */
    TAKEN
  }

  private final World world;
  private final Host host;
  private final Settings settings;
  private final Knowledge known;
  private final Roles roles;
  private final Handover handover;
  private final Candidacy candidacy;
  private final Sender sender;
  private final DurableState durable;
  private final Echoes echoes;

  Changes(
      World world,
      Host host,
      Settings settings,
      Knowledge known,
      Roles roles,
      Handover handover,
      Candidacy candidacy,
      Sender sender,
      DurableState durable,
      Echoes echoes) {
    this.world = world;
    this.host = host;
    this.settings = settings;
    this.known = known;
    this.roles = roles;
    this.handover = handover;
    this.candidacy = candidacy;
    this.sender = sender;
    this.durable = durable;
    this.echoes = echoes;
  }

  private static CommandError refused(String text) {
    return new CommandError("ERR " + text);
  }

  private Node find(String id, String unknown) {
    Node node = known.nodes.find(id);
    if (node == null) {
      throw refused(unknown + id);
    }
    return node;
  }

  // Slots

  /** Takes slots that nobody has. */
  public void addSlots(int... slots) {
    for (int slot : named(slots, false)) {
      known.slots.take(slot, null);
      known.slots.give(slot, known.self());
    }
    durable.changed();
  }

  /** Has nobody have slots, as far as this node knows. */
  public void deleteSlots(int... slots) {
    for (int slot : named(slots, true)) {
      known.slots.take(slot, null);
      known.slots.free(slot);
    }
    durable.changed();
  }

  private int[] named(int[] slots, boolean assigned) {
    BitSet seen = new BitSet();
    for (int slot : slots) {
      if (assigned != (known.slots.owner(slot) != null)) {
        throw refused("Slot " + slot + " is already " + (assigned ? "unassigned" : "busy"));
      }
      if (seen.get(slot)) {
        throw refused("Slot " + slot + " specified multiple times");
      }
      seen.set(slot);
    }
    return slots;
  }

  /** Has none of its slots any more. */
  public void flushSlots() {
    if (host.keys() != 0) {
      throw refused("DB must be empty to perform CLUSTER FLUSHSLOTS.");
    }
    known.slots.freeAllOf(known.self());
    durable.changed();
  }

  /** Refuses to a replica what is a master's to change. */
  public void requireMaster() {
    if (known.self().isReplica()) {
      throw refused("Please use SETSLOT only with masters.");
    }
  }

  /** A slot of ours is on its way to another master (MIGRATING). */
  public void moveSlot(int slot, String id) {
    if (known.slots.owner(slot) != known.self()) {
      throw refused("I'm not the owner of hash slot " + slot);
    }
    known.slots.move(slot, master(id, "I don't know about node "));
    durable.changed();
  }

  /** Another's slot is on its way to this node (IMPORTING). */
  public void takeSlot(int slot, String id) {
    if (known.slots.owner(slot) == known.self()) {
      throw refused("I'm already the owner of hash slot " + slot);
    }
    host.forgetCopies(slot);
    known.slots.take(slot, master(id, "I don't know about node "));
    durable.changed();
  }

  private Node master(String id, String unknown) {
    Node node = find(id, unknown);
    if (node.isReplica()) {
      throw refused("Target node is not a master");
    }
    return node;
  }

  /** A slot stays where it is (STABLE). */
  public void keepSlot(int slot) {
    known.slots.take(slot, null);
    known.slots.move(slot, null);
    durable.changed();
  }

  /** A slot is a master's from now on (NODE). */
  public void giveSlot(int slot, String id) {
    Node self = known.self();
    Node owner = master(id, "Unknown node ");
    boolean wasOurs = known.slots.owner(slot) == self;
    long keys = host.keys(slot);
    if (wasOurs && owner != self && keys != 0) {
      throw refused(
          "Can't assign hashslot "
              + slot
              + " to a different node while I still hold keys for this hash slot.");
    }
    if (keys == 0) {
      known.slots.move(slot, null);
    }
    known.slots.give(slot, owner);
    durable.changed();
    if (wasOurs && owner != self && !self.hasSlots() && settings.allowReplicaMigration()) {
      LOG.info("The last slot went to {}: it is followed from now on", owner);
      roles.follow(owner);
    }
    if (owner == self && known.slots.comingFrom(slot) != null) {
      if (bumpEpoch()) {
        LOG.info("Slot {} is here: our epoch is {}", slot, self.configEpoch);
      }
      known.slots.take(slot, null);
      sender.tellAll();
    }
  }

  /**
   * Slots of another master have been copied whole: they are this one's from now on, by the next
   * epoch. All are told once that is on disk.
   *
   * @param told run when they are
   * @param heard run when their old master knows, and has it on disk
   */
  public void takeOver(BitSet slots, Node from, Runnable told, Runnable heard) {
    known.takeNextEpoch();
    for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) {
      known.slots.take(slot, null);
      known.slots.give(slot, known.self());
    }
    LOG.info("{} slots are here: our epoch is {}", slots.cardinality(), known.self().configEpoch);
    durable.promised();
    sender.tellAll();
    durable.whenKept(told);
    // Each packet tells of our slots.
    echoes.await(from, () -> {}, heard);
  }

  // Epochs

  /** Takes the next epoch unless ours is the greatest; without votes. */
  public boolean bumpEpoch() {
    if (known.hasGreatestEpoch()) {
      return false;
    }
    known.takeNextEpoch();
    durable.promised();
    return true;
  }

  /** Gives a new node its first epoch. */
  public void setEpoch(long epoch) {
    if (epoch < 0) {
      throw refused("Invalid config epoch specified: " + epoch);
    }
    if (known.nodes.all().size() > 1) {
      throw refused(
          "The user can assign a config epoch only when the node does not know any other node.");
    }
    if (known.self().configEpoch != 0) {
      throw refused("Node config epoch is already non-zero");
    }
    known.self().configEpoch = epoch;
    known.heardOf(epoch);
    durable.changed();
  }

  // Nodes

  /**
   * Makes itself known to a node.
   *
   * @param ip as it was resolved; empty for what is no address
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
    return port > 0 && port <= Address.PORT_MOST;
  }

  /** Forgets a node, whatever others say of it in the next minute. */
  public void forget(String id) {
    Node node = find(id, "Unknown node ");
    if (node == known.self()) {
      throw refused("I tried hard but I can't forget myself...");
    }
    if (known.self().master() == node) {
      throw refused("Can't forget my master!");
    }
    known.nodes.forget(node);
    known.forget(node);
    durable.changed();
  }

  /** Follows a master from now on. */
  public void replicate(String id) {
    Node self = known.self();
    Node node = find(id, "Unknown node ");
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

  /** This replica is to be the master. */
  public void failover(Failover how) {
    Node self = known.self();
    Node master = self.master();
    if (self.isMaster()) {
      throw refused("You should send CLUSTER FAILOVER to a replica");
    }
    if (master == null) {
      throw refused("I'm a replica but my master is unknown to me");
    }
    if (how == Failover.AGREED && (master.hasFailed() || master.to() == null)) {
      throw refused("Master is down or failed, please use CLUSTER FAILOVER FORCE");
    }
    LOG.info("A user wants this replica to be the master: {}", how);
    candidacy.forget();
    switch (how) {
      case AGREED -> handover.begin(master);
      case FORCED -> handover.force();
      case TAKEN -> {
        bumpEpoch();
        roles.replaceMaster();
      }
    }
    candidacy.advance();
  }

  /** Is a node that knows nobody; a hard reset gives it another ID, and epochs from 0 on. */
  public void reset(boolean hard) {
    Node self = known.self();
    if (self.isMaster() && host.keys() != 0) {
      throw refused("CLUSTER RESET can't be called with master nodes containing keys");
    }
    if (self.isReplica()) {
      roles.isMaster(self);
      host.promote();
      host.flush();
    }
    known.slots.endMoves();
    handover.end();
    for (int slot = 0; slot < SlotTable.SLOTS; slot++) {
      known.slots.free(slot);
    }
    for (Node node : known.nodes.copy()) {
      if (node != self) {
        known.forget(node);
      }
    }
    if (hard) {
      known.currentEpoch = 0;
      known.lastVoteEpoch = 0;
      self.configEpoch = 0;
      known.nodes.rename(self, RandomId.next(world));
      LOG.info("This node is a new one: {}", self.id());
    }
    durable.promised();
  }

  /** Writes the node's file; {@code then} is told null when it is on disk, or what failed. */
  public void save(Consumer<@Nullable String> then) {
    durable.save(then);
  }
}

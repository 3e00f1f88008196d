package dev.millrace.engine.cluster.state;

import dev.millrace.engine.command.CommandError;
import java.util.BitSet;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The CLUSTER subcommands that assign hash slots and set this node's config epoch. A slot taken
 * from another master needs the greatest epoch, or the other nodes would ignore the claim. Each
 * subcommand fails with a {@link CommandError} that has Redis's message.
 */
public final class SlotChanges {
  private static final Logger LOG = LoggerFactory.getLogger(SlotChanges.class);

  private final Host host;
  private final Settings settings;
  private final ClusterView known;
  private final Roles roles;
  private final Sender sender;
  private final DurableState durable;

  SlotChanges(
      Host host,
      Settings settings,
      ClusterView known,
      Roles roles,
      Sender sender,
      DurableState durable) {
    this.host = host;
    this.settings = settings;
    this.known = known;
    this.roles = roles;
    this.sender = sender;
    this.durable = durable;
  }

  private static CommandError refused(String text) {
    return new CommandError("ERR " + text);
  }

  private void requireLeader() {
    if (!known.mayChangeOwnState()
        || (known.leader != null && !known.stored.store().isWritable())) {
      throw new CommandError(
          "TRYAGAIN only the shard's leader can change its slots; see MILLRACE CONSENSUS");
    }
  }

  // Slots

  /** Assigns unowned slots to this node. */
  public void addSlots(int... slots) {
    requireLeader();
    for (int slot : validated(slots, false)) {
      known.slots.setImporting(slot, null);
      known.slots.assign(slot, known.self());
    }
    durable.changed();
  }

  /** Marks slots as unassigned in this node's view. */
  public void deleteSlots(int... slots) {
    if (IntStream.of(slots).anyMatch(known.self().slots::get)) {
      requireLeader();
    }
    for (int slot : validated(slots, true)) {
      known.slots.setImporting(slot, null);
      known.slots.free(slot);
    }
    durable.changed();
  }

  private int[] validated(int[] slots, boolean assigned) {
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

  /** Unassigns all of this node's slots. */
  public void flushSlots() {
    if (host.keys() != 0) {
      throw refused("DB must be empty to perform CLUSTER FLUSHSLOTS.");
    }
    if (known.self().hasSlots()) {
      requireLeader();
    }
    known.slots.freeAllOf(known.self());
    durable.changed();
  }

  /** Rejects SETSLOT on a replica. */
  public void requireMaster() {
    if (known.self().isReplica()) {
      throw refused("Please use SETSLOT only with masters.");
    }
  }

  /** SETSLOT MIGRATING: marks one of this node's slots as moving to another master. */
  public void setMigrating(int slot, String id) {
    if (known.slots.owner(slot) != known.self()) {
      throw refused("I'm not the owner of hash slot " + slot);
    }
    requireLeader();
    known.slots.setMigrating(slot, master(id, "I don't know about node "));
    durable.changed();
  }

  /** SETSLOT IMPORTING: marks another master's slot as moving to this node. */
  public void setImporting(int slot, String id) {
    if (known.slots.owner(slot) == known.self()) {
      throw refused("I'm already the owner of hash slot " + slot);
    }
    Node source = master(id, "I don't know about node ");
    requireLeader();
    if (known.leader != null && known.leader.slots(SlotMove.Kind.COPIED::equals).get(slot)) {
      throw refused("an import of this slot waits for the source's answer");
    }
    host.deleteCopies(slot);
    known.slots.setImporting(slot, source);
    durable.changed();
  }

  private Node master(String id, String unknown) {
    Node node = known.nodes.require(id, unknown);
    if (node.isReplica()) {
      throw refused("Target node is not a master");
    }
    return node;
  }

  /** SETSLOT STABLE: clears a slot's migrating and importing states. */
  public void setStable(int slot) {
    if (known.slots.isOpen(slot)) {
      requireLeader();
    }
    known.slots.setImporting(slot, null);
    known.slots.setMigrating(slot, null);
    durable.changed();
  }

  /** SETSLOT NODE: assigns a slot to a master. */
  public void setOwner(int slot, String id) {
    Node self = known.self();
    Node owner = master(id, "Unknown node ");
    boolean wasOurs = known.slots.owner(slot) == self;
    if (wasOurs || owner == self) {
      requireLeader();
    }
    long keys = host.keys(slot);
    if (wasOurs && owner != self && keys != 0) {
      throw refused(
          "Can't assign hashslot "
              + slot
              + " to a different node while I still hold keys for this hash slot.");
    }
    if (keys == 0) {
      known.slots.setMigrating(slot, null);
    }
    known.slots.assign(slot, owner);
    durable.changed();
    // With voters or a change stream, an emptied shard stays one.
    boolean mayFollow =
        settings.allowReplicaMigration() && !host.isLedByVoters() && !settings.hasChangeStream();
    if (wasOurs && owner != self && !self.hasSlots() && mayFollow) {
      LOG.info("Lost my last slot to {}. Reconfiguring myself as its replica", owner);
      roles.follow(owner);
    }
    if (owner == self && known.slots.importingFrom(slot) != null) {
      if (bumpEpoch()) {
        LOG.info("Imported slot {}: configEpoch set to {}", slot, self.configEpoch);
      }
      known.slots.setImporting(slot, null);
      sender.broadcastPong();
    }
  }

  // Epochs

  /** Bumps the config epoch without consensus, unless it is already the greatest. */
  public boolean bumpEpoch() {
    if (known.hasGreatestEpoch() || !known.mayChangeOwnState()) {
      return false;
    }
    known.takeNextEpoch();
    durable.saveBeforeSending();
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
    known.observeEpoch(epoch);
    durable.changed();
  }
}

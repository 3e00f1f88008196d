package dev.millrace.engine.cluster.state;

import dev.millrace.engine.command.CommandError;
import java.util.BitSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The CLUSTER subcommands that assign hash slots, and the config epoch under which this node claims
 * them. A slot taken from another master needs the greatest epoch, or the other nodes would ignore
 * the claim. Each refuses with a {@link CommandError} in Redis's words.
 */
public final class SlotChanges {
  private static final Logger LOG = LoggerFactory.getLogger(SlotChanges.class);

  private final Host host;
  private final Settings settings;
  private final Knowledge known;
  private final Roles roles;
  private final Sender sender;
  private final DurableState durable;

  SlotChanges(
      Host host,
      Settings settings,
      Knowledge known,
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
    Node source = master(id, "I don't know about node ");
    host.forgetCopies(slot);
    known.slots.take(slot, source);
    durable.changed();
  }

  private Node master(String id, String unknown) {
    Node node = known.nodes.require(id, unknown);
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
      LOG.info("Lost my last slot to {}. Reconfiguring myself as its replica", owner);
      roles.follow(owner);
    }
    if (owner == self && known.slots.comingFrom(slot) != null) {
      if (bumpEpoch()) {
        LOG.info("Imported slot {}: configEpoch set to {}", slot, self.configEpoch);
      }
      known.slots.take(slot, null);
      sender.tellAll();
    }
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
}

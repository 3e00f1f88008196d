package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.state.Node.Keeping;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Resolves slot ownership when a master claims slots. */
final class Claims {
  private static final Logger LOG = LoggerFactory.getLogger(Claims.class);

  private final Host host;
  private final Settings settings;
  private final ClusterView known;
  private final Roles roles;
  private final Sender sender;
  private final DurableState durable;

  Claims(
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

  /**
   * Updates slot ownership after a master announces its complete set of slots and its config epoch.
   */
  void onClaim(Node master, long epoch, BitSet claimed) {
    apply(master, epoch, claimed, false);
  }

  /**
   * Like {@link #onClaim}, for a claim that a third node reports. That node may have combined a new
   * epoch with old slots, so its report takes no slot that two shards with records have moved.
   */
  void onUpdate(Node master, long epoch, BitSet claimed) {
    boolean mayKeepRecord = master.keeping != Keeping.TABLE && !known.sharesGroupWith(master);
    apply(master, epoch, claimed, known.leader != null && mayKeepRecord);
  }

  private void apply(Node master, long epoch, BitSet claimed, boolean keepsOwn) {
    Node self = known.self();
    if (master == self || claimed.equals(master.slots)) {
      return;
    }
    if (!claimed.isEmpty()) {
      known.openSlots.claimedBy(master);
    }
    Node ours = self.shard();
    BitSet taken = new BitSet();
    BitSet lost = new BitSet();
    SlotTable slots = known.slots;
    for (int slot = claimed.nextSetBit(0); slot >= 0; slot = claimed.nextSetBit(slot + 1)) {
      Node owner = slots.owner(slot);
      if (owner == master) {
        slots.claimed(slot, true);
      } else if (!(keepsOwn && owner == self)
          && (slots.importingFrom(slot) == null || slots.importingFrom(slot) == master)
          && (owner == null || !slots.isClaimed(slot) || owner.configEpoch < epoch)) {
        if (owner == self) {
          lost.set(slot);
        }
        if (owner == ours) {
          taken.set(slot);
        }
        slots.assign(slot, master);
        durable.saveBeforeSending();
      }
    }
    BitSet unclaimed = (BitSet) master.slots.clone();
    unclaimed.andNot(claimed);
    unclaimed.stream().forEach(slot -> slots.claimed(slot, false));
    onSlotsTaken(master, claimed, taken, lost);
  }

  /**
   * Breaks a config epoch tie between this master and its promoted replica: the replica gets the
   * slots. Such a tie arises if this node bumped its own epoch while partitioned.
   */
  void promoted(Node successor, long epoch, BitSet claimed) {
    Node self = known.self();
    if (epoch != self.configEpoch || !claimed.intersects(self.slots)) {
      return;
    }
    BitSet lost = (BitSet) self.slots.clone();
    lost.and(claimed);
    lost.stream().forEach(slot -> known.slots.assign(slot, successor));
    durable.saveBeforeSending();
    onSlotsTaken(successor, claimed, lost, lost);
  }

  /**
   * Reacts after the given master has taken over slots. If it has replaced this shard's master,
   * this node becomes its replica. Otherwise this node drops the keys of the slots that it has
   * lost.
   */
  private void onSlotsTaken(Node master, BitSet claimed, BitSet taken, BitSet lost) {
    // A leader that followed a master outside its group would go on to take that master's slots.
    boolean mayFollow = !host.isLedByVoters() || known.sharesGroupWith(master);
    if (!mayFollow && !taken.isEmpty() && master.shardId().equals(known.self().shardId())) {
      LOG.warn(
          "Node {} is not in this shard's consensus group, but has taken its slots. The group keeps"
              + " its keys and serves none. To take the slots back and discard that node's writes,"
              + " stop it, run CLUSTER FORGET for it, and run CLUSTER ADDSLOTS on the leader",
          master);
    }
    boolean replaced =
        mayFollow
            && !taken.isEmpty()
            && !known.self().shard().hasSlots()
            && (settings.allowReplicaMigration() || taken.equals(claimed))
            && !wouldEndChangeStream(master, taken.equals(claimed));
    if (replaced) {
      LOG.info(
          "Node {} now owns all slots of this shard. Reconfiguring myself as its replica", master);
      roles.follow(master);
    } else {
      lost.stream().forEach(slot -> giveUp(slot, master));
    }
  }

  /** A node that has not announced its shard yet counts as a successor if it has no other slots. */
  private boolean wouldEndChangeStream(Node master, boolean hasOnlyOurSlots) {
    return settings.hasChangeStream()
        && !master.shardId().equals(known.self().shardId())
        && (!hasOnlyOurSlots || master.keeping != Keeping.UNKNOWN);
  }

  private void giveUp(int slot, Node master) {
    boolean isForced = known.leader != null && master.keeping == Keeping.RECORD;
    if (isForced && known.slots.migratingTo(slot) == master && host.keys(slot) > 0) {
      // An operator has ended the move without a release, so these keys exist nowhere else.
      LOG.warn("Keeping the keys left in slot {}; run redis-cli --cluster fix to move them", slot);
      known.slots.setMigrating(slot, null);
      known.slots.setImporting(slot, master);
    } else {
      host.drop(slot);
    }
  }

  /** Sends UPDATE to a node that claims slots which others own under a greater epoch. */
  void sendUpdates(Node staleNode, long epoch, BitSet claimed) {
    Set<Node> owners = new LinkedHashSet<>();
    for (int slot = claimed.nextSetBit(0); slot >= 0; slot = claimed.nextSetBit(slot + 1)) {
      Node owner = known.slots.claimant(slot, epoch);
      if (owner != null && owner != staleNode) {
        owners.add(owner);
      }
    }
    owners.forEach(owner -> sender.sendUpdate(staleNode, owner));
  }

  /**
   * Reconciles slot ownership with the loaded dataset, for each slot that has local keys. An
   * unassigned slot is claimed. A slot owned by another node is set to IMPORTING, so that {@code
   * redis-cli --cluster fix} finds it.
   */
  void compareWithKeys() {
    Node self = known.self();
    SlotRecord record = known.stored.get();
    if (!self.isMaster() || (record != null && known.nodes.find(record.author()) != null)) {
      // With voters, the record says which slots the keys belong to.
      return;
    }
    for (int slot = 0; slot < SlotTable.SLOTS; slot++) {
      Node owner = known.slots.owner(slot);
      if (owner == self || known.slots.importingFrom(slot) != null || host.keys(slot) == 0) {
        continue;
      }
      if (owner == null) {
        LOG.warn("I have keys for unassigned slot {}. Taking responsibility for it", slot);
        known.slots.assign(slot, self);
      } else {
        LOG.warn(
            "I have keys for slot {}, but the slot is assigned to {}. Setting it to importing"
                + " state",
            slot,
            owner);
        known.slots.setImporting(slot, owner);
      }
      durable.changed();
    }
  }
}

package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.NodeFlag;
import dev.millrace.engine.memory.SlotHashing;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The owner of each slot, and the MIGRATING and IMPORTING states set by CLUSTER SETSLOT.
 *
 * <p>Owned by: executor thread.
 */
public final class SlotTable {
  /** The number of hash slots. */
  public static final int SLOTS = SlotHashing.SLOTS;

  private final Nodes nodes;
  private final IntConsumer leftShard;
  private final @Nullable Node[] owners = new @Nullable Node[SLOTS];
  private final @Nullable Node[] migratingTo = new @Nullable Node[SLOTS];
  private final @Nullable Node[] importingFrom = new @Nullable Node[SLOTS];
  private final BitSet open = new BitSet();

  // Slots that their owner no longer claims. They stay assigned until another master claims them.
  private final BitSet unclaimed = new BitSet();

  // Caches the result of isServedHere for each slot, because the executor checks it before each
  // command.
  private final boolean[] servedHere = new boolean[SLOTS];
  private boolean clusterOk;

  /**
   * Starts with all slots unassigned.
   *
   * @param leftShard notified of each slot that leaves this node's shard
   */
  SlotTable(Nodes nodes, IntConsumer leftShard) {
    this.nodes = nodes;
    this.leftShard = leftShard;
  }

  /**
   * Whether this node serves all keys of a slot: it owns the slot, the slot is not migrating, and
   * the cluster state is ok.
   */
  public boolean isServedHere(int slot) {
    return servedHere[slot];
  }

  /** The slot's owner, or null if it is unassigned. */
  public @Nullable Node owner(int slot) {
    return owners[slot];
  }

  /** The number of slots that a node has. */
  public int count(Node owner) {
    return owner.slots.cardinality();
  }

  /** The exclusive end of the run of slots with the same owner as {@code first}. */
  public int endOfRange(int first) {
    Node owner = owners[first];
    return owner == null ? first + 1 : owner.slots.nextClearBit(first);
  }

  /** The slots of a master. */
  public BitSet of(Node owner) {
    return (BitSet) owner.slots.clone();
  }

  /** The target of a MIGRATING slot, or null. */
  public @Nullable Node migratingTo(int slot) {
    return migratingTo[slot];
  }

  /** The source of an IMPORTING slot, or null. */
  public @Nullable Node importingFrom(int slot) {
    return importingFrom[slot];
  }

  /** Whether a slot is MIGRATING or IMPORTING. */
  public boolean isOpen(int slot) {
    return open.get(slot);
  }

  /** The slots that are MIGRATING or IMPORTING, in ascending order. */
  int[] open() {
    return open.stream().toArray();
  }

  void setMigrating(int slot, @Nullable Node to) {
    migratingTo[slot] = to;
    open.set(slot, to != null || importingFrom[slot] != null);
    updateServed(slot);
  }

  void setImporting(int slot, @Nullable Node from) {
    importingFrom[slot] = from;
    open.set(slot, from != null || migratingTo[slot] != null);
  }

  /** Clears all MIGRATING and IMPORTING states. */
  void clearMigrations() {
    Arrays.fill(migratingTo, null);
    Arrays.fill(importingFrom, null);
    open.clear();
    updateAllServed();
  }

  /** Sets whether the cluster state is ok. */
  void clusterOk(boolean value) {
    clusterOk = value;
    updateAllServed();
  }

  private void updateAllServed() {
    for (int slot = 0; slot < SLOTS; slot++) {
      updateServed(slot);
    }
  }

  private void updateServed(int slot) {
    Node owner = owners[slot];
    servedHere[slot] =
        clusterOk && owner != null && owner.is(NodeFlag.MYSELF) && migratingTo[slot] == null;
  }

  /** Assigns a slot to a master, replacing any previous owner. */
  void assign(int slot, Node to) {
    free(slot);
    owners[slot] = to;
    boolean first = to.slots.isEmpty();
    to.slots.set(slot);
    if (first && nodes.anyReplicas()) {
      to.set(NodeFlag.TAKES_REPLICAS, true);
    }
    updateServed(slot);
  }

  /** Unassigns a slot. */
  void free(int slot) {
    Node owner = owners[slot];
    unclaimed.clear(slot);
    if (owner != null) {
      if (nodes.hasSelf() && owner.shard() == nodes.self().shard()) {
        leftShard.accept(slot);
      }
      owner.slots.clear(slot);
      owners[slot] = null;
      updateServed(slot);
    }
  }

  void freeAllOf(Node owner) {
    for (int slot = owner.slots.nextSetBit(0); slot >= 0; slot = owner.slots.nextSetBit(slot + 1)) {
      free(slot);
    }
  }

  /** Points the migrations to and from a removed node at another one. Null clears them. */
  void replacePeer(Node gone, Supplier<@Nullable Node> next) {
    for (int slot : open()) {
      if (importingFrom[slot] == gone) {
        setImporting(slot, next.get());
      }
      if (migratingTo[slot] == gone) {
        setMigrating(slot, next.get());
      }
    }
  }

  /** Records whether a slot's owner still claims it. */
  void claimed(int slot, boolean isClaimed) {
    unclaimed.set(slot, !isClaimed);
  }

  /** Records that a master claims all of its slots. */
  void claimedAll(Node owner) {
    unclaimed.andNot(owner.slots);
  }

  /** The slots that their owners no longer claim. */
  BitSet unclaimed() {
    return (BitSet) unclaimed.clone();
  }

  /** The slots that no master claims. */
  BitSet unclaimedOrFree() {
    BitSet slots = new BitSet();
    slots.set(0, SLOTS);
    nodes.all().forEach(node -> slots.andNot(node.slots));
    slots.or(unclaimed);
    return slots;
  }

  /** Whether the slot has an owner that still claims it. */
  public boolean isClaimed(int slot) {
    return owners[slot] != null && !unclaimed.get(slot);
  }

  /**
   * Returns the slot's owner if it still claims the slot with an epoch above {@code afterEpoch},
   * else null.
   */
  @Nullable Node claimant(int slot, long afterEpoch) {
    Node owner = owners[slot];
    return owner != null && isClaimed(slot) && owner.configEpoch > afterEpoch ? owner : null;
  }

  /** Returns the slots that are assigned to a node and still claimed by it. */
  BitSet claimedBy(Node owner) {
    BitSet claimed = (BitSet) owner.slots.clone();
    claimed.andNot(unclaimed);
    return claimed;
  }
}

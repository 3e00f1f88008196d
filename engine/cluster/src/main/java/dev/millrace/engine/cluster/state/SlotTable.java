package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.NodeFlag;
import dev.millrace.engine.memory.SlotHashing;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Which master has which slot, and which slots are on their way from one to another by CLUSTER
 * SETSLOT.
 *
 * <p>Owned by: executor thread.
 */
public final class SlotTable {
  /** How many slots there are. */
  public static final int SLOTS = SlotHashing.SLOTS;

  private final Nodes nodes;
  private final IntConsumer leftShard;
  private final @Nullable Node[] owners = new @Nullable Node[SLOTS];
  private final @Nullable Node[] movingTo = new @Nullable Node[SLOTS];
  private final @Nullable Node[] comingFrom = new @Nullable Node[SLOTS];

  // Their owners do not claim them any more; until another does they are left with them.
  private final BitSet unclaimed = new BitSet();

  // What the executor looks at before each command.
  private final boolean[] servedHere = new boolean[SLOTS];
  private boolean inOrder;

  /**
   * Nobody has any.
   *
   * @param leftShard told of a slot that this node's shard has no more
   */
  SlotTable(Nodes nodes, IntConsumer leftShard) {
    this.nodes = nodes;
    this.leftShard = leftShard;
  }

  /**
   * Whether this node serves all keys of a slot: it has the slot, the slot is not on its way, and
   * the cluster is in order.
   */
  public boolean isServedHere(int slot) {
    return servedHere[slot];
  }

  /** Whose it is; null when nobody has it. */
  public @Nullable Node owner(int slot) {
    return owners[slot];
  }

  /** The number of slots that a node has. */
  public int count(Node owner) {
    return owner.slots.cardinality();
  }

  /** The first slot after {@code first} that does not have its owner. */
  public int endOfRange(int first) {
    Node owner = owners[first];
    return owner == null ? first + 1 : owner.slots.nextClearBit(first);
  }

  /** The slots of a master. */
  public BitSet of(Node owner) {
    return (BitSet) owner.slots.clone();
  }

  /** To whom this node is moving a slot of its own; null when it stays. */
  public @Nullable Node movingTo(int slot) {
    return movingTo[slot];
  }

  /** From whom this node is taking over a slot; null when it does not. */
  public @Nullable Node comingFrom(int slot) {
    return comingFrom[slot];
  }

  void move(int slot, @Nullable Node to) {
    movingTo[slot] = to;
    look(slot);
  }

  void take(int slot, @Nullable Node from) {
    comingFrom[slot] = from;
  }

  /** Nothing is on its way any more. */
  void endMoves() {
    Arrays.fill(movingTo, null);
    Arrays.fill(comingFrom, null);
    lookAtAll();
  }

  /** Whether the cluster serves at all. */
  void inOrder(boolean value) {
    inOrder = value;
    lookAtAll();
  }

  private void lookAtAll() {
    for (int slot = 0; slot < SLOTS; slot++) {
      look(slot);
    }
  }

  private void look(int slot) {
    Node owner = owners[slot];
    servedHere[slot] =
        inOrder && owner != null && owner.is(NodeFlag.MYSELF) && movingTo[slot] == null;
  }

  /** Gives a slot to a master, whoever had it before. */
  void give(int slot, Node to) {
    free(slot);
    owners[slot] = to;
    boolean first = to.slots.isEmpty();
    to.slots.set(slot);
    if (first && nodes.anyReplicas()) {
      to.set(NodeFlag.TAKES_REPLICAS, true);
    }
    look(slot);
  }

  /** Nobody has a slot any more. */
  void free(int slot) {
    Node owner = owners[slot];
    unclaimed.clear(slot);
    if (owner != null) {
      if (nodes.hasSelf() && owner.shard() == nodes.self().shard()) {
        leftShard.accept(slot);
      }
      owner.slots.clear(slot);
      owners[slot] = null;
      look(slot);
    }
  }

  void freeAllOf(Node owner) {
    for (int slot = owner.slots.nextSetBit(0); slot >= 0; slot = owner.slots.nextSetBit(slot + 1)) {
      free(slot);
    }
  }

  /** A node is gone: it has no slots, and none comes from it or goes to it. */
  void forget(Node gone) {
    freeAllOf(gone);
    for (int slot = 0; slot < SLOTS; slot++) {
      if (comingFrom[slot] == gone) {
        take(slot, null);
      }
      if (movingTo[slot] == gone) {
        move(slot, null);
      }
    }
  }

  /** Notes whether the owner of a slot still says that it has it. */
  void claimed(int slot, boolean isClaimed) {
    unclaimed.set(slot, !isClaimed);
  }

  /** Notes that a master says that it has all of its slots. */
  void claimedAll(Node owner) {
    unclaimed.andNot(owner.slots);
  }

  /** The slots that their owners no longer claim. */
  BitSet unclaimed() {
    return (BitSet) unclaimed.clone();
  }

  /** Whether somebody has a slot, and says so. */
  public boolean isClaimed(int slot) {
    return owners[slot] != null && !unclaimed.get(slot);
  }

  /** Who claims a slot by a greater epoch than this; null when nobody does. */
  @Nullable Node claimant(int slot, long afterEpoch) {
    Node owner = owners[slot];
    return owner != null && isClaimed(slot) && owner.configEpoch > afterEpoch ? owner : null;
  }

  /** The slots of a node that it still claims. */
  BitSet claimedBy(Node owner) {
    BitSet claimed = (BitSet) owner.slots.clone();
    claimed.andNot(unclaimed);
    return claimed;
  }
}

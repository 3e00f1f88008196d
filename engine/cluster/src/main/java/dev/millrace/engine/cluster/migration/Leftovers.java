package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.FormerLeaders;
import dev.millrace.engine.cluster.state.Node;
import java.util.BitSet;
import java.util.concurrent.Executor;

/**
 * Deletes this node's leftover keys in slots that another master owns. Such keys remain after a
 * slot moves away. They also remain if an import is cancelled, or is interrupted by a restart or
 * failover.
 *
 * <p>If the other shard loses the slot again, the leftover keys may be the only copy of the data.
 * So they are deleted only once that shard is certain to keep the slot. Clients cannot see them
 * meanwhile.
 *
 * <p>Owned by: executor thread.
 */
final class Leftovers {
  private final Cluster cluster;
  private final Copies copies;
  private final Executor executor;

  /**
   * Before deleting a slot's leftover keys, this node checks that the owning shard will keep the
   * slot. This set holds the slots whose check has started; {@link #confirmed} holds those that
   * have passed.
   */
  private final BitSet asked = new BitSet();

  private final BitSet confirmed = new BitSet();

  /** The copies that this node already had when it became the master. */
  private BitSet inherited = new BitSet();

  private BitSet moving = new BitSet();
  private boolean wasWritable;
  private boolean deleting;

  Leftovers(Cluster cluster, Copies copies, Executor executor) {
    this.cluster = cluster;
    this.copies = copies;
    this.executor = executor;
  }

  /** Sets the slots that are being imported, so that their keys are not deleted as leftovers. */
  void moving(BitSet slots) {
    moving = slots;
  }

  /** Called ten times a second once the dataset is loaded. */
  void tick() {
    // Until this node writes the markers itself, its master's stream can change them.
    if (cluster.nodes().self().isMaster() && !wasWritable) {
      copies.loadMarkers();
      inherited = copies.all();
    } else if (!cluster.nodes().self().isMaster()) {
      copies.clear();
    }
    wasWritable = copies.isWritable();
    BitSet left = copies.all();
    left.andNot(moving);
    left.andNot(cluster.requests().requested());
    asked.and(left);
    confirmed.and(left);
    inherited.and(left);
    if (copies.isWritable() && !left.isEmpty() && !deleting) {
      unmarkOwnedSlots(left);
      confirmOwners(left);
      deleteSome();
    }
  }

  /**
   * If this node has become the owner of a slot with leftover keys, those keys are live data.
   * Removes such slots from {@link Copies}, so that their keys are not deleted.
   */
  private void unmarkOwnedSlots(BitSet left) {
    BitSet ours = cluster.slots().of(cluster.nodes().self());
    ours.and(left);
    if (!ours.isEmpty()) {
      copies.unmark(ours);
      left.andNot(ours);
    }
  }

  private void confirmOwners(BitSet left) {
    left.andNot(asked);
    FormerLeaders formerLeaders = cluster.formerLeaders();
    if (!formerLeaders.areAccountedFor()) {
      // One of them may have claimed these slots, and would then have no keys but these.
      left.andNot(inherited);
    }
    for (int slot = left.nextSetBit(0); slot >= 0; slot = left.nextSetBit(slot + 1)) {
      Node owner = cluster.slots().owner(slot);
      if (owner != null && cluster.slots().isClaimed(slot) && !formerLeaders.contains(owner)) {
        BitSet all = cluster.slots().of(owner);
        all.and(left);
        all.set(slot);
        asked.or(all);
        cluster.whenOwnershipConfirmed(owner, () -> onOwnerConfirmed(owner, all));
        left.andNot(all);
      }
    }
  }

  private void onOwnerConfirmed(Node owner, BitSet requested) {
    requested.stream()
        .filter(slot -> cluster.slots().owner(slot) == owner && asked.get(slot))
        .forEach(confirmed::set);
    // Some slots may have changed owner while this node waited for the confirmation. Mark them as
    // not yet asked, so that a later tick checks their new owner.
    requested.andNot(confirmed);
    asked.andNot(requested);
  }

  /** Deletes one batch, then yields to other executor work. */
  private void deleteSome() {
    deleting = false;
    if (!copies.isWritable()) {
      return;
    }
    confirmed.andNot(moving);
    for (int slot = confirmed.length() - 1; slot >= 0; slot = confirmed.previousSetBit(slot - 1)) {
      if (copies.has(slot) && copies.deleteLeftovers(slot)) {
        deleting = true;
        executor.execute(this::deleteSome);
        return;
      }
      confirmed.clear(slot);
    }
  }
}

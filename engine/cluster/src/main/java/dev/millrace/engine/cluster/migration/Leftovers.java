package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Node;
import java.util.BitSet;
import java.util.concurrent.Executor;

/**
 * Deletes copies that nobody needs any more: of slots that have gone to another master, and of
 * moves to here that came to nothing, for they were given up, this node ended in the midst of one,
 * or it has taken the place of one that did.
 *
 * <p>A copy stays until it is certain that the slot's master, or its shard, keeps the slot: else it
 * may be all there is. Nobody sees it meanwhile.
 *
 * <p>Owned by: executor thread.
 */
final class Leftovers {
  private final Cluster cluster;
  private final Copies copies;
  private final Executor executor;

  /** Slots of which it was asked whose they are, and those of which it is certain. */
  private final BitSet asked = new BitSet();

  private final BitSet certain = new BitSet();
  private BitSet moving = new BitSet();
  private boolean wasMaster;
  private boolean deletes;

  Leftovers(Cluster cluster, Copies copies, Executor executor) {
    this.cluster = cluster;
    this.copies = copies;
    this.executor = executor;
  }

  /** These slots are being copied: they are left alone. */
  void moving(BitSet slots) {
    moving = slots;
  }

  /** Ten times a second, once there is a dataset. */
  void tick() {
    boolean isMaster = cluster.nodes().self().isMaster();
    if (isMaster && !wasMaster) {
      copies.find();
    }
    wasMaster = isMaster;
    BitSet left = copies.all();
    left.andNot(moving);
    asked.and(left);
    certain.and(left);
    if (isMaster && !left.isEmpty() && !deletes) {
      endOurs(left);
      askAbout(left);
      deleteSome();
    }
  }

  /** They were taken over, and only the marks are left. */
  private void endOurs(BitSet left) {
    BitSet ours = cluster.slots().of(cluster.nodes().self());
    ours.and(left);
    if (!ours.isEmpty()) {
      copies.end(ours);
      left.andNot(ours);
    }
  }

  private void askAbout(BitSet left) {
    left.andNot(asked);
    for (int slot = left.nextSetBit(0); slot >= 0; slot = left.nextSetBit(slot + 1)) {
      Node owner = cluster.slots().owner(slot);
      if (owner != null && cluster.slots().isClaimed(slot)) {
        BitSet all = cluster.slots().of(owner);
        all.and(left);
        all.set(slot);
        asked.or(all);
        cluster.whenCertain(owner, () -> answered(owner, all));
        left.andNot(all);
      }
    }
  }

  private void answered(Node owner, BitSet about) {
    about.stream()
        .filter(slot -> cluster.slots().owner(slot) == owner && asked.get(slot))
        .forEach(certain::set);
    // The others belong to another by now, about whom it is asked anew.
    about.andNot(certain);
    asked.andNot(about);
  }

  /** A piece, then others have a turn. */
  private void deleteSome() {
    deletes = false;
    if (!cluster.nodes().self().isMaster()) {
      return;
    }
    certain.andNot(moving);
    for (int slot = certain.length() - 1; slot >= 0; slot = certain.previousSetBit(slot - 1)) {
      if (copies.has(slot) && copies.deleteSome(slot)) {
        deletes = true;
        executor.execute(this::deleteSome);
        return;
      }
      certain.clear(slot);
    }
  }
}

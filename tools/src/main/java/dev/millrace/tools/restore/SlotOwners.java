package dev.millrace.tools.restore;

import dev.millrace.tools.aof.Moment;
import dev.millrace.tools.restore.ShardMoves.Event;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides from which shards a slot's keys are restored. Normally that is the slot's owner, and any
 * copies that a slot migration left on other shards are skipped.
 *
 * <p>There are two special cases. At the moment of a slot handoff, both shards may appear to own
 * the slot, or neither may. And while MIGRATE moves a slot key by key, each shard owns some of the
 * keys.
 */
final class SlotOwners {
  private SlotOwners() {}

  /**
   * Returns the shards from which the keys of a slot are restored.
   *
   * @param holders the shards that have keys in the slot
   * @throws IOException if the backup does not show which shard owned the keys
   */
  static List<ShardMoves> of(int slot, List<ShardMoves> shards, List<ShardMoves> holders)
      throws IOException {
    List<ShardMoves> owners = new ArrayList<>();
    for (ShardMoves holder : holders) {
      if (!holder.isCopy(slot) && !isSuperseded(holder, slot, shards, holders)) {
        owners.add(holder);
      }
    }
    if (!owners.isEmpty()) {
      return List.copyOf(owners);
    }
    // Only non-owners have keys in this slot. If one of them had finished importing the slot,
    // restore from that shard, because it has the same keys as the previous owner.
    if (shards.stream().anyMatch(shard -> shard.isFinalCopy(slot))) {
      return holders.stream().filter(holder -> holder.isFinalCopy(slot)).toList();
    }
    if (shards.stream().noneMatch(shard -> hasReceived(shard, slot))) {
      for (ShardMoves holder : holders) {
        requireNoHandoff(holder, slot, shards);
      }
    }
    // Restore the slot as empty. Its owner has no keys in it, and the copies on other shards are
    // out of date.
    return List.of();
  }

  private static boolean hasReceived(ShardMoves shard, int slot) {
    return shard.event(slot) == Event.TAKEN_OVER || shard.event(slot) == Event.KEY_ARRIVED;
  }

  /**
   * Whether the given shard still considered itself the slot's owner at the restore point, although
   * another shard had taken the slot over.
   */
  private static boolean isSuperseded(
      ShardMoves holder, int slot, List<ShardMoves> shards, List<ShardMoves> holders)
      throws IOException {
    for (ShardMoves other : shards) {
      long handoff = other.eventMillis(slot);
      if (other.event(slot) == Event.TAKEN_OVER
          && holder.baseMillis() < handoff
          && holder.eventMillis(slot) < handoff - ShardMoves.CLOCK_SKEW_MILLIS) {
        if (holder.writeMillis(slot) <= handoff) {
          return true;
        }
        // `holder` wrote to the slot after `other` became its owner. That is a conflict only if
        // `other` has keys in the slot too. Otherwise the slot may have moved back to `holder`
        // while it was empty, which the replication stream would not show.
        if (holders.contains(other)) {
          throw new IOException(
              "both "
                  + holder.name()
                  + " and "
                  + other.name()
                  + " served slot "
                  + slot
                  + " at that time: "
                  + holder.name()
                  + " accepted writes after the handoff at "
                  + Moment.of(handoff)
                  + ". Restore to another time, or from one shard's subdirectory");
        }
      }
    }
    return false;
  }

  private static void requireNoHandoff(ShardMoves holder, int slot, List<ShardMoves> shards)
      throws IOException {
    for (ShardMoves other : shards) {
      boolean hasReleased =
          other.isCopy(slot)
              || (other.event(slot) == Event.DISCARDED
                  && other.eventMillis(slot) >= holder.eventMillis(slot));
      if (other != holder && hasReleased) {
        throw new IOException(
            "slot "
                + slot
                + " was being handed over between "
                + holder.name()
                + " and "
                + other.name()
                + " at that time, and neither is known to have its final keys; their clocks may differ."
                + " Restore to an earlier or a later time");
      }
    }
  }
}

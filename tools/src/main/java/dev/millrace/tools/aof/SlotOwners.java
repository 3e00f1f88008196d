package dev.millrace.tools.aof;

import dev.millrace.tools.aof.ShardMoves.Event;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides from which shards a slot is restored. Normally a shard's keys are restored unless they
 * are marked as migration copies. During a slot handoff, both shards or neither may be marked,
 * which needs extra rules. While MIGRATE moves a slot, two shards each own some of its keys.
 */
final class SlotOwners {
  private SlotOwners() {}

  /**
   * Finds the owners of a slot.
   *
   * @param holders the shards that have keys in it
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
      return owners;
    }
    // Use a copy that stayed unchanged until the handoff, because it equals what the source served.
    if (shards.stream().anyMatch(shard -> shard.isFinalCopy(slot))) {
      return holders.stream().filter(holder -> holder.isFinalCopy(slot)).toList();
    }
    if (shards.stream().noneMatch(shard -> hasReceived(shard, slot))) {
      for (ShardMoves holder : holders) {
        requireNoHandoff(holder, slot, shards);
      }
    }
    // The owner has no key in the slot, and the copies are out of date.
    return List.of();
  }

  private static boolean hasReceived(ShardMoves shard, int slot) {
    return shard.event(slot) == Event.TAKEN_OVER || shard.event(slot) == Event.KEY_ARRIVED;
  }

  /** Whether another shard has taken over the slot without {@code holder} knowing yet. */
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
        // This is a conflict only if the other shard has keys too. If not, the empty slot may have
        // moved back, which the replication stream does not record.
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
      boolean hasLetGo =
          other.isCopy(slot)
              || (other.event(slot) == Event.DISCARDED
                  && other.eventMillis(slot) >= holder.eventMillis(slot));
      if (other != holder && hasLetGo) {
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

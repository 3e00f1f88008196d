package dev.millrace.tools.restore;

import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.offline.KeySelection;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.engine.offline.PastKeys.PastKey;
import dev.millrace.engine.offline.StreamChanges;
import dev.millrace.engine.offline.StreamKeys;
import dev.millrace.tools.aof.Moment;
import dev.millrace.tools.aof.RestorePoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * Loads keys from the backups of one or more shards. During a slot migration, two shards can hold
 * the same key. This class takes each key from the shard that owned it at the restore point. {@link
 * SlotOwners} finds the owners of whole slots, and {@link MigratedKeys} finds the owners of single
 * keys.
 *
 * <p>Owned by: one thread.
 */
final class OwnedKeys implements AutoCloseable {
  /** A shard's loaded keys, and the slots in which it owns keys. */
  private record Shard(ShardMoves moves, PastKeys keys, BitSet slots) {}

  private final StreamKeys stream = new StreamKeys();
  private final List<ShardMoves> moves = new ArrayList<>();
  private final List<Shard> shards = new ArrayList<>();
  private final MigratedKeys migrated = new MigratedKeys(moves);
  private final BitSet shared = new BitSet();

  void load(List<RestorePoint> points, KeySelection selection) throws IOException {
    readMoves(points);
    decide(selection);
  }

  /**
   * Loads only the keys in slots that a migration has affected. {@link #forEachUnowned} needs no
   * other keys.
   */
  void loadMoved(List<RestorePoint> points) throws IOException {
    readMoves(points);
    BitSet moved = new BitSet();
    for (int slot = 0; slot < SlotHashing.SLOTS; slot++) {
      for (ShardMoves shard : moves) {
        if (points.size() == 1 ? shard.isCopy(slot) : shard.event(slot) != ShardMoves.Event.NONE) {
          moved.set(slot);
        }
      }
    }
    if (!moved.isEmpty()) {
      decide(KeySelection.ofSlots(moved));
    }
  }

  private void readMoves(List<RestorePoint> points) throws IOException {
    for (RestorePoint point : points) {
      moves.add(new ShardMoves(point, stream, points.size() == 1));
    }
    ShardMoves earliest =
        moves.stream().min(Comparator.comparingLong(ShardMoves::millis)).orElseThrow();
    for (ShardMoves shard : moves) {
      for (int slot = 0; slot < SlotHashing.SLOTS; slot++) {
        if (shard.eventMillis(slot) - ShardMoves.CLOCK_SKEW_MILLIS > earliest.millis()) {
          throw new IOException(
              "the backup of "
                  + earliest.name()
                  + " ends at "
                  + Moment.of(earliest.millis())
                  + ", and slot "
                  + slot
                  + " was migrated after that. Restore to that time with --to");
        }
      }
    }
  }

  private void decide(KeySelection selection) throws IOException {
    for (ShardMoves shard : moves) {
      shards.add(new Shard(shard, shard.point().load(selection), new BitSet()));
    }
    for (Shard shard : shards) {
      shard.keys.forEach(key -> {
        if (!key.isCopyMark()) {
          shard.slots.set(key.slot());
        }
      });
    }
    for (int slot = 0; slot < SlotHashing.SLOTS; slot++) {
      shared.set(slot, keepOwners(slot) > 1);
    }
    if (shards.size() > 1) {
      decideMigratedKeys();
    }
  }

  /**
   * Finds the shards that own keys in the slot, and returns how many there are. The other shards'
   * keys in this slot are excluded from the restore.
   */
  private int keepOwners(int slot) throws IOException {
    List<ShardMoves> holders =
        shards.stream().filter(shard -> shard.slots.get(slot)).map(Shard::moves).toList();
    List<ShardMoves> owners = SlotOwners.of(slot, moves, holders);
    shards.forEach(shard -> shard.slots.set(slot, owners.contains(shard.moves)));
    return owners.size();
  }

  private void decideMigratedKeys() throws IOException {
    shards.forEach(shard -> migrated.expect(shard.moves, shard.keys::selects));
    for (Shard shard : shards) {
      shard.keys.forEach(
          key -> migrated.found(shard.moves, key, shared.get(key.slot()) && isOwned(shard, key)));
    }
    migrated.decide();
  }

  private boolean isOwned(Shard shard, PastKey key) {
    return shard.slots.get(key.slot())
        && !key.isCopyMark()
        && !migrated.isDuplicate(shard.moves, key);
  }

  /**
   * Visits the loaded keys that one shard owned at the restore point. {@code index} is the shard's
   * position in the list of restore points.
   */
  void forEach(int index, PastKeys.Reader reader) throws IOException {
    forEach(shards.get(index), true, reader);
  }

  /**
   * Visits the keys that the shard stored but did not own. A slot migration creates two kinds:
   * copies of another shard's keys, and the marker keys that identify those copies.
   */
  void forEachUnowned(int index, PastKeys.Reader reader) throws IOException {
    if (!shards.isEmpty()) {
      forEach(shards.get(index), false, reader);
    }
  }

  private void forEach(Shard shard, boolean owned, PastKeys.Reader reader) throws IOException {
    shard.keys.forEach(key -> {
      if (isOwned(shard, key) == owned) {
        reader.accept(key);
      }
    });
  }

  /** Receives an owned key that is about to be removed. */
  @FunctionalInterface
  interface Removal {
    void accept(RestorePoint point, PastKey key);
  }

  /** Removes a key from all shards, because its slot may have moved. */
  void remove(int database, long address, int length, Removal removal) {
    for (int i = 0; i < shards.size(); i++) {
      Shard shard = shards.get(i);
      PastKey key = shard.keys.find(database, address, length);
      if (key != null) {
        offer(shard, key, removal);
        key.delete();
      }
    }
  }

  /** Removes one shard's keys in the databases that a command flushes or swaps. */
  void removeAll(int index, StreamChanges.Change change, Removal removal) throws IOException {
    Shard shard = shards.get(index);
    for (int database : shard.keys.databases()) {
      if (change.changesAllOf(database)) {
        shard.keys.forEach(database, key -> offer(shard, key, removal));
        shard.keys.flush(database);
      }
    }
  }

  private void offer(Shard shard, PastKey key, Removal removal) {
    if (isOwned(shard, key)) {
      removal.accept(shard.moves.point(), key);
    }
  }

  /** See {@link PastKeys#skippedCommands}. */
  Set<String> skippedCommands(int index) {
    return shards.get(index).keys.skippedCommands();
  }

  /** See {@link PastKeys#undatedCommands}. */
  long undatedCommands(int index) {
    return shards.get(index).keys.undatedCommands();
  }

  /** Whether several shards own loaded keys of one slot. */
  boolean hasSharedSlot() {
    return !shared.isEmpty();
  }

  boolean hasFunctionLibraries() {
    return shards.stream().anyMatch(shard -> shard.keys.hasFunctionLibraries());
  }

  @Override
  public void close() {
    shards.forEach(shard -> shard.keys.close());
    stream.close();
  }
}

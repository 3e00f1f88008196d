package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.struct.Dict;
import dev.millrace.engine.struct.DictWalks;
import dev.millrace.engine.struct.EntryVisitor;
import dev.millrace.engine.struct.Walk;
import java.util.BitSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A point-in-time snapshot of all hash slots. Starting the snapshot takes constant time, because
 * each slot is set up lazily: just before the slot's first change, or when the snapshot reaches the
 * slot.
 *
 * <p>Owned by: executor thread.
 */
final class SlotWalk implements Walk {
  private final DictWalks dictWalks;
  private final long states;
  private final EntryVisitor emit;
  private final Consumer<SlotWalk> whenEnded;
  private final BitSet begun = new BitSet(SlotHashing.SLOTS);
  private final @Nullable Walk[] walks = new @Nullable Walk[SlotHashing.SLOTS];
  private int slot;
  private boolean ended;

  /**
   * Starts a snapshot of all hash slots.
   *
   * @param states the address of the off-heap array in which {@link SlotTables} stores each slot's
   *     dict
   */
  SlotWalk(DictWalks dictWalks, long states, EntryVisitor emit, Consumer<SlotWalk> whenEnded) {
    this.dictWalks = dictWalks;
    this.states = states;
    this.emit = emit;
    this.whenEnded = whenEnded;
  }

  /**
   * Starts the snapshot of one hash slot, unless already started. Must be called before the slot is
   * modified.
   */
  void begin(int changing) {
    if (ended || begun.get(changing)) {
      return;
    }
    begun.set(changing);
    long state = SlotTables.state(states, changing);
    if (Dict.isStored(state)) {
      walks[changing] = dictWalks.start(state, emit);
    }
  }

  @Override
  public boolean advance(int buckets) {
    for (int left = buckets; left > 0 && !ended; left--) {
      begin(slot);
      Walk walk = walks[slot];
      if (walk == null || !walk.advance(1)) {
        walks[slot] = null;
        slot++;
      }
      if (slot == SlotHashing.SLOTS) {
        cancel();
      }
    }
    return !ended;
  }

  @Override
  public void cancel() {
    if (ended) {
      return;
    }
    ended = true;
    for (Walk walk : walks) {
      if (walk != null) {
        walk.cancel();
      }
    }
    whenEnded.accept(this);
  }
}

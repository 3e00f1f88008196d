package dev.millrace.engine.cluster.migration;

import static dev.millrace.engine.rewrite.CommandWriter.ascii;

import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.state.SlotRange;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.CopyMarks;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.plugin.OwnCommands;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.replication.role.Role;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * Tracks the slots that another master owns but whose keys also exist on this node. Such copies
 * exist during an import, and after a slot has moved away until its keys are deleted. Marker keys
 * ({@link CopyMarks}) record these slots in the dataset, so that the information survives a
 * restart, a failover or a restore.
 *
 * <p>It refuses every change of markers and copies unless it {@link #isWritable}: a replica's own
 * changes are in no stream, so its data would differ silently (law L5).
 *
 * <p>Owned by: executor thread.
 */
public final class Copies implements AutoCloseable {
  private static final byte[] MSET = ascii("MSET");
  private static final byte[] DEL = ascii("DEL");
  private static final byte[] UNLINK = ascii("UNLINK");
  private static final int KEYS_PER_BATCH = 100;

  private final Cluster cluster;
  private final Role role;
  private final Keyspace keyspace;
  private final OwnCommands commands;
  private final Region name = new Region(CopyMarks.NAME_BYTES);
  private final BitSet slots = new BitSet();
  private IntConsumer beforeForget = _ -> {};

  /** Creates an empty tracker; {@link #loadMarkers} restores its state from the dataset. */
  public Copies(Cluster cluster, PluginContext server) {
    this.cluster = cluster;
    role = server.role();
    keyspace = server.keyspace();
    commands = server.commands();
    keyspace.slots().copies(slots);
  }

  /**
   * Whether this node is a master, both in the cluster and in replication. With voters the two can
   * differ: a former leader is a replica before it loses its slots.
   */
  public boolean isWritable() {
    return cluster.nodes().self().isMaster() && !role.isReplica();
  }

  private void requireWritable() {
    if (!isWritable()) {
      throw new CommandError("ERR this node is not the leader of its shard");
    }
  }

  /** Whether this node's keys in the slot are only copies of another master's keys. */
  public boolean has(int slot) {
    return slots.get(slot);
  }

  /** Returns all slots whose local keys are copies of another master's keys. */
  BitSet all() {
    return (BitSet) slots.clone();
  }

  /**
   * Records that the local keys in these slots are only copies of another master's keys. This also
   * covers keys that arrive later. The record is stored in the dataset, as one marker key per slot
   * range.
   */
  public void mark(BitSet copied) {
    requireWritable();
    SlotRange.of(copied).forEach(range -> keepMarkAfter(range.last()));
    writeMarkers(copied);
  }

  /**
   * Call before a marker in or before this slot is removed or shortened. It may also cover the next
   * slots, whose copies would then pass for the shard's own keys after a restart or a failover.
   */
  private void keepMarkAfter(int slot) {
    int next = slot + 1;
    if (slots.get(next) && markerEntry(next) == 0) {
      BitSet rest = new BitSet();
      rest.set(next, slots.nextClearBit(next));
      writeMarkers(rest);
    }
  }

  private void writeMarkers(BitSet copied) {
    List<byte[]> command = new ArrayList<>(List.of(MSET));
    for (SlotRange range : SlotRange.of(copied)) {
      command.add(CopyMarks.name(range.first()));
      command.add(ascii(Integer.toString(range.last())));
    }
    commands.run(0, command);
    slots.or(copied);
  }

  /**
   * Called when this node has become the owner of these slots. Deletes their marker keys, so that
   * their data no longer counts as a copy.
   */
  public void unmark(BitSet owned) {
    requireWritable();
    SlotRange.of(owned).forEach(range -> keepMarkAfter(range.last()));
    List<byte[]> command = new ArrayList<>(List.of(DEL));
    owned.stream()
        .filter(slot -> markerEntry(slot) != 0)
        .forEach(slot -> command.add(CopyMarks.name(slot)));
    if (command.size() > 1) {
      commands.run(0, command);
    }
    slots.andNot(owned);
  }

  /** Like {@link #unmark}, for those of the owned slots that are marked. */
  public void keepOwned(BitSet owned) {
    BitSet marked = all();
    marked.and(owned);
    if (!marked.isEmpty()) {
      unmark(marked);
    }
  }

  /** Rebuilds the slot set from the marker keys in the dataset. */
  public void loadMarkers() {
    slots.clear();
    for (int first = 0; first < SlotHashing.SLOTS; first++) {
      if (keyspace.slots().keys(first) > 0) {
        loadMarker(first);
      }
    }
    // SETSLOT IMPORTING deletes a slot's copies, but leaves a marker that began in a lower slot.
    slots.stream()
        .filter(slot -> cluster.slots().importingFrom(slot) != null)
        .boxed()
        .toList()
        .forEach(slots::clear);
  }

  private void loadMarker(int first) {
    long mark = markerEntry(first);
    if (mark != 0 && Entry.isInt(mark)) {
      int last = Math.clamp(Entry.longValue(mark), first, SlotHashing.SLOTS - 1);
      slots.set(first, last + 1);
    }
  }

  /**
   * Runs a command that lists or counts keys, with the copies hidden. A replica does not track the
   * markers, so it reads them now. Usually it has no key outside its shard's slots to look at.
   */
  public void runWithoutCopies(CommandHandler command, Call call) {
    Node master = cluster.nodes().self().master();
    if (master == null) {
      command.run(call);
      return;
    }
    BitSet owned = cluster.slots().of(master);
    // A stock master writes no markers, and announces its imports instead.
    slots.or(cluster.masterImports().slots());
    int slot = keyspace.slots().nextWithKeys(0);
    while (slot < SlotHashing.SLOTS) {
      if (!owned.get(slot)) {
        loadMarker(slot);
      }
      int next = owned.nextClearBit(slot + 1);
      slot = keyspace.slots().nextWithKeys(slots.nextClearBit(next));
    }
    slots.andNot(owned);
    try {
      command.run(call);
    } finally {
      slots.clear();
    }
  }

  /** Forgets the markers, which this node's master changes from now on. */
  void clear() {
    slots.clear();
  }

  /**
   * Whether the marker keys that {@link #mark} wrote for these slots still exist. FLUSHALL and
   * FLUSHDB delete them.
   */
  boolean areMarked(BitSet copied) {
    return SlotRange.of(copied).stream().allMatch(range -> markerEntry(range.first()) != 0);
  }

  /**
   * Looks up the {@link CopyMarks} key of the range that starts at this slot. Returns its entry, or
   * 0.
   */
  private long markerEntry(int slot) {
    byte[] mark = CopyMarks.name(slot);
    Memory.put(name.address(), mark, 0, mark.length);
    long hash = keyspace.hash(name.address(), mark.length);
    return keyspace.database(0).findIncludingExpired(name.address(), mark.length, hash);
  }

  /**
   * Sets the callback that aborts a slot's import before {@link #forget} deletes the slot's keys.
   */
  void onForget(IntConsumer listener) {
    beforeForget = listener;
  }

  /** Deletes all keys of a slot at once, if they are copies of another master's keys. */
  public void forget(int slot) {
    beforeForget.accept(slot);
    while (slots.get(slot)) {
      deleteLeftovers(slot);
    }
  }

  /** Like {@link #deleteSome}, while the next slots may keep their copies. */
  boolean deleteLeftovers(int slot) {
    if (markerEntry(slot) != 0) {
      requireWritable();
      keepMarkAfter(slot);
    }
    return deleteSome(slot);
  }

  /**
   * Deletes a batch of a slot's keys.
   *
   * <p>A marker key in the lowest slot of a range records that the range belongs to another master.
   * That key must be deleted last, or the remaining keys would look like this node's own data. So
   * callers must work from the highest slot down.
   *
   * @return true if keys were deleted and the caller should call again
   */
  boolean deleteSome(int slot) {
    if (keyspace.slots().keys(slot) == 0) {
      slots.clear(slot);
      return false;
    }
    requireWritable();
    byte[] mark = CopyMarks.name(slot);
    List<byte[]> command = new ArrayList<>(List.of(UNLINK));
    keyspace
        .slots()
        .forEachUpTo(
            slot,
            KEYS_PER_BATCH,
            entry -> {
              byte[] key = Memory.bytes(Entry.keyAddress(entry), Entry.keyLength(entry));
              if (!Arrays.equals(key, mark)) {
                command.add(key);
              }
            });
    if (command.size() == 1) {
      command.add(mark);
    }
    commands.removeMigrated(command);
    return true;
  }

  @Override
  public void close() {
    name.close();
  }
}

package dev.millrace.engine.cluster.migration;

import static dev.millrace.engine.rewrite.CommandWriter.ascii;

import dev.millrace.engine.cluster.state.SlotRange;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.part.OwnCommands;
import dev.millrace.engine.protocol.Request;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * Slots whose keys here are copies of another master's: they are on their way here and not all
 * there yet, or have gone there and are kept for a moment. The first of each range of them has a
 * key that names the last: whoever has the dataset later, after a restart or in this node's place,
 * finds it and knows what the others are worth.
 *
 * <p>Owned by: executor thread.
 */
public final class Copies implements AutoCloseable {
  private static final byte[] MSET = ascii("MSET");
  private static final byte[] DEL = ascii("DEL");
  private static final byte[] UNLINK = ascii("UNLINK");
  private static final byte[] NAME = ascii("millrace:copied-up-to:{  }");
  private static final int TAG = NAME.length - 3;
  private static final int KEYS_AT_ONCE = 100;

  /** Of the checksum by which keys have their slots. */
  private static final int POLYNOMIAL = 0x11021;

  private final Keyspace keyspace;
  private final OwnCommands commands;
  private final Region name = new Region(NAME.length);
  private final BitSet slots = new BitSet();
  private IntConsumer beforeForget = _ -> {};

  /** None are known yet. */
  public Copies(Keyspace keyspace, OwnCommands commands) {
    this.keyspace = keyspace;
    this.commands = commands;
    keyspace.slots().copies(slots);
  }

  /** The name of the key that marks a slot, which is in that slot by two bytes between braces. */
  static byte[] mark(int slot) {
    byte[] mark = NAME.clone();
    // Four checksums belong to a slot, each to one pair of bytes. A brace would end the tag.
    for (int checksum = slot; ; checksum += SlotHashing.SLOTS) {
      int pair = withChecksum(checksum);
      mark[TAG] = (byte) (pair >>> Byte.SIZE);
      mark[TAG + 1] = (byte) pair;
      if (mark[TAG] != '}' && mark[TAG + 1] != '}') {
        return mark;
      }
    }
  }

  /** Whether a command sets or deletes marks, which may be those of several slots. */
  static boolean isAboutMarks(Request request) {
    return request.argc() > 1
        && request.length(1) == NAME.length
        && Arrays.equals(request.bytes(1), 0, TAG, NAME, 0, TAG);
  }

  /** The two bytes that have this checksum: the steps by which it is made, taken back. */
  private static int withChecksum(int checksum) {
    int pair = checksum;
    for (int step = 0; step < Short.SIZE; step++) {
      pair = ((pair & 1) == 0 ? pair : pair ^ POLYNOMIAL) >>> 1;
    }
    return pair;
  }

  /** Whether the keys of a slot are copies. */
  public boolean has(int slot) {
    return slots.get(slot);
  }

  /** All of them. */
  BitSet all() {
    return (BitSet) slots.clone();
  }

  /** What is in these slots, and what comes into them, are copies. */
  public void keep(BitSet copied) {
    List<byte[]> command = new ArrayList<>(List.of(MSET));
    for (SlotRange range : SlotRange.of(copied)) {
      command.add(mark(range.first()));
      command.add(ascii(Integer.toString(range.last())));
    }
    commands.run(0, command);
    slots.or(copied);
  }

  /** The keys of these slots are ours. */
  void end(BitSet whole) {
    List<byte[]> command = new ArrayList<>(List.of(DEL));
    SlotRange.of(whole).forEach(range -> command.add(mark(range.first())));
    commands.run(0, command);
    slots.andNot(whole);
  }

  /** Finds those that the dataset tells of. */
  void find() {
    slots.clear();
    for (int first = 0; first < SlotHashing.SLOTS; first++) {
      long mark = keyspace.slots().keys(first) == 0 ? 0 : marking(first);
      if (mark != 0 && Entry.isInt(mark)) {
        int last = Math.clamp(Entry.longValue(mark), first, SlotHashing.SLOTS - 1);
        slots.set(first, last + 1);
      }
    }
  }

  /** Whether nobody has deleted all keys since they were marked. */
  boolean areMarked(BitSet copied) {
    return SlotRange.of(copied).stream().allMatch(range -> marking(range.first()) != 0);
  }

  /** The entry that marks a slot, or 0. */
  private long marking(int slot) {
    byte[] mark = mark(slot);
    Memory.put(name.address(), mark, 0, mark.length);
    long hash = keyspace.hash(name.address(), mark.length);
    return keyspace.database(0).present(name.address(), mark.length, hash);
  }

  /** Sets the callback that stops the copying of a slot before {@link #forget} empties it. */
  void onForget(IntConsumer listener) {
    beforeForget = listener;
  }

  /** Deletes all keys of a slot at once, if they are copies. */
  public void forget(int slot) {
    beforeForget.accept(slot);
    while (slots.get(slot)) {
      deleteSome(slot);
    }
  }

  /**
   * Deletes some keys of a slot, its mark last. Whoever deletes several begins with the highest, so
   * that the mark stays until they are gone.
   *
   * @return whether there are more
   */
  boolean deleteSome(int slot) {
    if (keyspace.slots().keys(slot) == 0) {
      slots.clear(slot);
      return false;
    }
    byte[] mark = mark(slot);
    List<byte[]> command = new ArrayList<>(List.of(UNLINK));
    keyspace
        .slots()
        .some(
            slot,
            KEYS_AT_ONCE,
            entry -> {
              byte[] key = Memory.bytes(Entry.keyAddress(entry), Entry.keyLength(entry));
              if (!Arrays.equals(key, mark)) {
                command.add(key);
              }
            });
    if (command.size() == 1) {
      command.add(mark);
    }
    commands.run(0, command);
    return true;
  }

  @Override
  public void close() {
    name.close();
  }
}

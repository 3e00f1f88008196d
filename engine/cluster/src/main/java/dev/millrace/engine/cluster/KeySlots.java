package dev.millrace.engine.cluster;

import dev.millrace.engine.cluster.migration.SlotFinder;
import dev.millrace.engine.cluster.migration.UnsettledKeys;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.KeyFinder;
import dev.millrace.engine.command.KeySpec;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.command.Transaction;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.protocol.Request;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the slot of a request's keys, and whether the keys exist. For EXEC it covers all queued
 * commands. Does not allocate if the keys form a single range of arguments.
 *
 * <p>Owned by: one thread.
 */
final class KeySlots implements SlotFinder {
  private final Request queued = new Request();
  private @Nullable Database database;
  private int slot;
  private long firstAddress;
  private int firstLength;
  private boolean hasDistinctKeys;
  private boolean writes;
  private boolean channels;
  private int present;
  private int absent;
  private @Nullable UnsettledKeys unsettled;

  /** Makes the keys for which this node still answers count as present. */
  void countAsPresent(UnsettledKeys keys) {
    unsettled = keys;
  }

  /**
   * Finds the hash slot of a request's keys.
   *
   * @param keys the database in which to check that the keys exist, or null to skip the check
   * @return the slot; {@link #NONE} if there are no keys, or {@link #SEVERAL} if they are in
   *     different slots
   */
  int findSlot(Client client, Request request, Command command, @Nullable Database keys) {
    database = keys;
    slot = NONE;
    hasDistinctKeys = false;
    writes = command.resolveFlags(request).isWrite();
    channels = false;
    present = 0;
    absent = 0;
    if (command.has(Trait.RUNS_QUEUE)) {
      Transaction transaction = client.transaction();
      for (int i = 0; i < transaction.size(); i++) {
        transaction.select(i, queued);
        Command next = commandOf(queued);
        writes |= next != null && next.isWrite();
        add(queued, next);
      }
    } else {
      add(request, command);
    }
    return slot;
  }

  @Override
  public int slot(Request request) {
    database = null;
    slot = NONE;
    add(request, commandOf(request));
    return slot;
  }

  private static @Nullable Command commandOf(Request request) {
    Command command = (Command) request.command();
    return command == null ? null : command.resolveSubcommand(request);
  }

  private void add(Request request, @Nullable Command command) {
    if (command == null || command.keySpecs().isEmpty()) {
      return;
    }
    channels |= command.has(CommandFlag.PUBSUB);
    if (isOneRange(command)) {
      int last = command.lastKey() < 0 ? request.argc() + command.lastKey() : command.lastKey();
      for (int i = command.firstKey(); i <= last && i < request.argc(); i += command.step()) {
        add(request.address(i), request.length(i));
      }
      return;
    }
    List<KeyFinder.Key> found = KeyFinder.findIfValid(command, request);
    for (int i = 0; i < found.size(); i++) {
      int argument = found.get(i).argument();
      add(request.address(argument), request.length(argument));
    }
  }

  private static boolean isOneRange(Command command) {
    if (command.keySpecs().size() != 1 || command.firstKey() == 0) {
      return false;
    }
    KeySpec spec = command.keySpecs().getFirst();
    return spec.limit() <= 1 && spec.step() > 0;
  }

  private void add(long address, int length) {
    int own = SlotHashing.slot(address, length);
    if (slot == NONE) {
      slot = own;
      firstAddress = address;
      firstLength = length;
    } else if (own != slot) {
      slot = SEVERAL;
    } else if (length != firstLength || !Memory.equal(address, firstAddress, length)) {
      hasDistinctKeys = true;
    }
    if (database != null) {
      if (database.exists(address, length, SlotHashing.KEYS.hash(address, length))
          || isUnsettled(own, address, length)) {
        present++;
      } else {
        absent++;
      }
    }
  }

  private boolean isUnsettled(int keySlot, long address, int length) {
    return unsettled != null
        && unsettled.hasAny(keySlot)
        && unsettled.contains(keySlot, Memory.bytes(address, length));
  }

  boolean hasDistinctKeys() {
    return hasDistinctKeys;
  }

  /** Whether the request names a shard channel. */
  boolean namesChannels() {
    return channels;
  }

  /** Whether the request includes a write command. */
  boolean writes() {
    return writes;
  }

  /** The number of keys that exist. */
  int present() {
    return present;
  }

  /** The number of keys that are missing. */
  int absent() {
    return absent;
  }
}

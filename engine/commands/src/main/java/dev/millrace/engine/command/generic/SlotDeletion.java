package dev.millrace.engine.command.generic;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.SlotHashing;
import java.util.BitSet;
import java.util.stream.LongStream;

/**
 * TRIMSLOTS (Redis 8.4) and CLUSTER FLUSHSLOT (Valkey 9). A master sends these commands to make its
 * replicas delete all keys in some hash slots. They are accepted only from a master or the AOF.
 *
 * <p>Owned by: executor thread.
 */
public final class SlotDeletion implements CommandGroup {
  private static final int BATCH_SIZE = 1024;
  private static final CommandError BAD_SLOT = new CommandError("ERR Invalid or out of range slot");
  private static final CommandError NOT_A_MASTER =
      new CommandError("ERR this command is accepted only in the replication stream");

  @Override
  public void declare(CommandTable table) {
    table.addLater(
        Command.named("trimslots")
            .group("server")
            .since("8.4.0")
            .arity(-5)
            .flags(CommandFlag.WRITE)
            .categories("keyspace", "dangerous")
            .summary("Deletes the keys of hash slots that a master has migrated.")
            .complexity("O(N) in the number of keys.")
            .arguments(
                Argument.of("numranges", "integer").after("RANGES"),
                Argument.block(
                        "slots",
                        Argument.of("startslot", "integer"),
                        Argument.of("endslot", "integer"))
                    .multiple())
            .handledBy(SlotDeletion::trimSlots));
  }

  private static void trimSlots(Call call) {
    if (!call.text(1).equalsIgnoreCase("ranges")) {
      throw CommandError.SYNTAX;
    }
    if (call.argc() % 2 == 0 || call.longArgument(2) != (call.argc() - 3) / 2) {
      throw new CommandError("ERR invalid number of ranges");
    }
    BitSet slots = new BitSet();
    for (int i = 3; i < call.argc(); i += 2) {
      int first = slot(call, i);
      int last = slot(call, i + 1);
      if (first > last) {
        throw BAD_SLOT;
      }
      slots.set(first, last + 1);
    }
    delete(call, slots);
  }

  /** CLUSTER FLUSHSLOT slot [SYNC | ASYNC]. */
  public static void flushSlot(Call call) {
    BitSet slots = new BitSet();
    slots.set(slot(call, 2));
    delete(call, slots);
  }

  /**
   * Accepts and ignores CLUSTER SYNCSLOTS. It only reports a migration's progress; the keys arrive
   * as ordinary writes.
   */
  public static void syncSlots(Call call) {
    requireMaster(call);
    call.reply().ok();
  }

  private static int slot(Call call, int argument) {
    long slot = call.longArgument(argument, BAD_SLOT);
    if (slot < 0 || slot >= SlotHashing.SLOTS) {
      throw BAD_SLOT;
    }
    return (int) slot;
  }

  private static void requireMaster(Call call) {
    if (!call.client().isMasterOrInternal()) {
      throw NOT_A_MASTER;
    }
  }

  private static void delete(Call call, BitSet slots) {
    requireMaster(call);
    if (call.keyspace().hasSlots()) {
      slots.stream().forEach(slot -> deleteByIndex(call, slot));
    } else {
      for (int i = 0; i < call.keyspace().databases(); i++) {
        deleteByScan(call, call.keyspace().database(i), slots);
      }
    }
    call.reply().ok();
  }

  private static void deleteByIndex(Call call, int slot) {
    while (call.keyspace().slots().keys(slot) > 0) {
      LongStream.Builder entries = LongStream.builder();
      call.keyspace().slots().forEachUpTo(slot, BATCH_SIZE, entries::add);
      entries.build().forEach(entry -> deleteEntry(call, call.keyspace().database(0), entry));
    }
  }

  /**
   * Deletes the keys of the given slots by scanning the database. Used if there is no slot index,
   * as in a dataset loaded by a tool.
   */
  private static void deleteByScan(Call call, Database database, BitSet slots) {
    long cursor = 0;
    do {
      LongStream.Builder entries = LongStream.builder();
      cursor = database.iteration().scan(cursor, entries::add);
      entries
          .build()
          .filter(
              entry -> slots.get(SlotHashing.slot(Entry.keyAddress(entry), Entry.keyLength(entry))))
          .forEach(entry -> deleteEntry(call, database, entry));
    } while (cursor != 0);
  }

  private static void deleteEntry(Call call, Database database, long entry) {
    long hash = call.keyspace().hashOf(entry);
    // Call keyChanged() first, because delete() frees the key name. This order is safe:
    // keyChanged() only flags the affected clients, and none of them runs before the deletion.
    call.keyChanged(database, Entry.keyAddress(entry), Entry.keyLength(entry), hash);
    database.delete(entry, hash);
    call.changed();
  }
}

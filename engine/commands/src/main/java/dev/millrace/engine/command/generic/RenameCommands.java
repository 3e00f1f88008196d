package dev.millrace.engine.command.generic;

import static dev.millrace.engine.command.CommandFlag.DENYOOM;
import static dev.millrace.engine.command.CommandFlag.FAST;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Overwrites;
import dev.millrace.engine.command.SkippedKeys;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.snapshot.DumpPayload;
import dev.millrace.engine.snapshot.StoredTypes;
import dev.millrace.engine.value.ModuleType;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Commands that put a value under another key or into another database: RENAME, RENAMENX, COPY,
 * MOVE.
 *
 * <p>Owned by: executor thread.
 */
final class RenameCommands implements CommandGroup {
  private static final byte[] DB = "db".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] REPLACE = "replace".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] DEL = "DEL".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] MOVE = "MOVE".getBytes(StandardCharsets.US_ASCII);

  /** Depends on the selected database, which a dry run of a master's command does not know. */
  private static final CommandError SAME_OBJECT =
      CommandError.ofConfiguration("ERR source and destination objects are the same");

  private static final CommandError NOT_AN_INT =
      new CommandError("ERR value is out of range, value must between -2147483648 and 2147483647");

  private static final CommandError TOO_LARGE_TO_COPY =
      new CommandError("ERR not supported for this module key above 512 MiB");

  /** The default limit of a bulk argument. */
  private static final long RESTORED_BYTES_MAX = 512L << 20;

  private final DumpPayload payload;
  private final BooleanSupplier compresses;

  RenameCommands(DumpPayload payload, BooleanSupplier compresses) {
    this.payload = payload;
    this.compresses = compresses;
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        renaming("rename", "Renames a key, overwriting the destination.", "update")
            .flags(WRITE)
            .handledBy(this::rename));
    table.add(
        renaming("renamenx", "Renames a key unless the destination exists.", "insert")
            .flags(WRITE, FAST)
            .handledBy(this::renameNx));
    table.add(
        Command.named("copy")
            .group("generic")
            .since("6.2.0")
            .arity(-3)
            .flags(WRITE, DENYOOM)
            .categories("keyspace")
            .keys(1, 1, 1, "RO", "access")
            .keys(2, 2, 1, "OW", "update")
            .summary("Copies a value to another key, optionally in another database.")
            .complexity("O(N) in the size of the value.")
            .arguments(
                Argument.key("source"),
                second("destination"),
                Argument.of("destination-db", "integer").after("DB").optional(),
                Argument.token("replace", "REPLACE").optional())
            .handledBy(this::copy));
    table.add(
        Command.named("move")
            .group("generic")
            .since("1.0.0")
            .arity(table.version().isRedis70() ? 3 : -3)
            .traits(Trait.LATER_OPTIONS)
            .flags(WRITE, FAST)
            .categories("keyspace")
            .keys(1, 1, 1, "RW", "access", "update")
            .summary("Transfers a key from the selected database to the given one.")
            .complexity("O(1)")
            .arguments(Argument.key("key"), Argument.of("db", "integer"))
            .arguments(table.laterArguments(Argument.token("replace", "REPLACE").optional()))
            .handledBy(this::move));
  }

  private static Command.Builder renaming(String name, String summary, String targetFlag) {
    return Command.named(name)
        .group("generic")
        .since("1.0.0")
        .arity(3)
        .categories("keyspace")
        .keys(1, 1, 1, "RW", "access", "delete")
        .keys(2, 2, 1, "OW", targetFlag)
        .summary(summary)
        .complexity("O(1)")
        .arguments(Argument.key("key"), second("newkey"));
  }

  /** A key argument described by the command's second key spec. */
  private static Argument second(String name) {
    return new Argument(name, "key", "", 1, "", List.of(), List.of());
  }

  private void rename(Call call) {
    rename(call, false);
    call.reply().ok();
  }

  private void renameNx(Call call) {
    call.reply().integer(rename(call, true) ? 1 : 0);
  }

  /** Returns whether the key was renamed. */
  private static boolean rename(Call call, boolean onlyIfAbsent) {
    Database database = call.database();
    long hash = call.keyHash(1);
    long entry = database.findForWrite(call.address(1), call.length(1), hash);
    if (entry == 0) {
      if (!SkippedKeys.mayBeNamedBy(call)) {
        throw CommandError.NO_SUCH_KEY;
      }
      SkippedKeys.refuseOverwrite(call, database, 2);
      return false;
    }
    if (isSameKey(call)) {
      return false;
    }
    long newHash = call.keyHash(2);
    int before = Overwrites.before(call, 2);
    long replaced = database.findForWrite(call.address(2), call.length(2), newHash);
    if (replaced != 0) {
      if (onlyIfAbsent) {
        return false;
      }
      database.delete(replaced, newHash);
    }
    database.moves().rename(entry, hash, database, call.address(2), call.length(2), newHash);
    call.changed();
    call.keyChanged(1);
    call.keyChanged(2);
    call.notify(KeyspaceEvents.GENERIC, "rename_from", 1);
    call.notify(KeyspaceEvents.GENERIC, "rename_to", 2);
    Overwrites.after(call, 2, before);
    return true;
  }

  private static boolean isSameKey(Call call) {
    int length = call.length(1);
    return length == call.length(2) && Memory.equal(call.address(1), call.address(2), length);
  }

  private void copy(Call call) {
    Database source = call.database();
    Database target = source;
    boolean replaces = false;
    for (int i = 3; i < call.argc(); i++) {
      if (call.is(i, REPLACE)) {
        replaces = true;
      } else if (i + 1 < call.argc() && call.is(i, DB)) {
        target = databaseArgument(call, ++i);
      } else {
        throw CommandError.SYNTAX;
      }
    }
    if (target == source && isSameKey(call)) {
      throw SAME_OBJECT;
    }
    long entry = source.find(call.address(1), call.length(1), call.keyHash(1));
    if (entry == 0) {
      SkippedKeys.refuseOverwrite(call, target, 2);
      call.reply().integer(0);
      return;
    }
    if (restoredBytes(call, entry) > RESTORED_BYTES_MAX) {
      throw TOO_LARGE_TO_COPY;
    }
    long targetHash = call.keyHash(2);
    int before = Overwrites.before(call, target, 2);
    long replaced = target.findForWrite(call.address(2), call.length(2), targetHash);
    if (replaced != 0) {
      if (!replaces) {
        call.reply().integer(0);
        return;
      }
      target.delete(replaced, targetHash);
    }
    long copy = source.moves().copy(entry, target, call.address(2), call.length(2), targetHash);
    call.changed();
    propagateCopy(call, target, copy);
    call.keyChanged(target, call.address(2), call.length(2), targetHash);
    call.notify(KeyspaceEvents.GENERIC, "copy_to", target, call.address(2), call.length(2));
    Overwrites.after(call, target, 2, before);
    call.reply().integer(1);
  }

  /** The size of a value whose COPY is propagated as RESTORE; -1 for any other. */
  private static long restoredBytes(Call call, long entry) {
    return Entry.isModuleValue(entry)
            && !call.isReplayed()
            && call.keyspace().valueType(Entry.type(entry)) instanceof ModuleType type
            && !type.isCopyableInRedis()
        ? type.externalBytes(entry)
        : -1;
  }

  /** Propagates RESTORE in place of a COPY that a stock replica would refuse. */
  private void propagateCopy(Call call, Database target, long copy) {
    if (restoredBytes(call, copy) >= 0
        && payload.encode(copy, new StoredTypes(call.keyspace()), compresses.getAsBoolean())) {
      call.effect(target, 6)
          .argument("RESTORE")
          .argument(call.address(2), call.length(2))
          .argument(Entry.hasExpiry(copy) ? Entry.expireAt(copy) : 0)
          .argument(payload.address(), payload.length())
          .argument("REPLACE")
          .argument("ABSTTL");
      payload.done();
    }
  }

  private void move(Call call) {
    boolean replaces = call.argc() > 3;
    if (replaces && (call.argc() > 4 || !call.is(3, REPLACE))) {
      throw CommandError.SYNTAX;
    }
    Database source = call.database();
    Database target = databaseArgument(call, 2);
    if (target == source) {
      throw SAME_OBJECT;
    }
    long hash = call.keyHash(1);
    long entry = source.findForWrite(call.address(1), call.length(1), hash);
    if (entry == 0) {
      if (replaces) {
        SkippedKeys.refuseOverwrite(call, target, 1);
      }
      call.reply().integer(0);
      return;
    }
    int before = Overwrites.before(call, target, 1);
    long replaced = target.findForWrite(call.address(1), call.length(1), hash);
    if (replaced != 0) {
      if (!replaces) {
        call.reply().integer(0);
        return;
      }
      target.delete(replaced, hash);
      call.effect(target, 2).argument(DEL).argument(call.address(1), call.length(1));
    }
    source.moves().move(entry, hash, target);
    if (replaces) {
      call.effect(3).argument(MOVE).arguments(call.request(), 1, 3);
    }
    call.changed();
    call.keyChanged(1);
    call.keyChanged(target, call.address(1), call.length(1), hash);
    call.notify(KeyspaceEvents.GENERIC, "move_from", 1);
    call.notify(KeyspaceEvents.GENERIC, "move_to", target, call.address(1), call.length(1));
    Overwrites.after(call, target, 1, before);
    call.reply().integer(1);
  }

  private static Database databaseArgument(Call call, int argument) {
    long index = call.longArgument(argument);
    if (index != (int) index) {
      throw NOT_AN_INT;
    }
    if (index < 0 || index >= call.keyspace().databases()) {
      throw CommandError.BAD_DATABASE;
    }
    return call.keyspace().database((int) index);
  }
}

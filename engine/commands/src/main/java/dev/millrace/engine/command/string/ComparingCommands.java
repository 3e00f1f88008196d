package dev.millrace.engine.command.string;

import static dev.millrace.engine.command.CommandFlag.FAST;
import static dev.millrace.engine.command.CommandFlag.READONLY;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.string.ValueComparison.Condition;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Entry;
import java.nio.charset.StandardCharsets;

/**
 * Compare-and-delete: DELEX and DIGEST of Redis 8.4, and Valkey's DELIFEQ. A deletion is propagated
 * as DEL.
 *
 * <p>Owned by: executor thread.
 */
final class ComparingCommands implements CommandGroup {
  private static final byte[] DEL = "DEL".getBytes(StandardCharsets.US_ASCII);
  private static final CommandError ARITY =
      new CommandError("ERR wrong number of arguments for 'delex' command");
  private static final CommandError NOT_A_STRING =
      new CommandError("ERR Key should be of string type if conditions are specified");
  private static final CommandError NOT_A_CONDITION =
      new CommandError("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");

  private final ValueComparison comparison;

  ComparingCommands(ValueComparison comparison) {
    this.comparison = comparison;
  }

  @Override
  public void declare(CommandTable table) {
    Argument[] conditions = ValueComparison.arguments().toArray(Argument[]::new);
    table.addLater(
        onString("delex", "Deletes a key if its value or digest meets a condition.")
            .arity(-2)
            .flags(WRITE)
            .keys(1, 1, 1, "RW", "delete", "variable_flags")
            .arguments(Argument.key("key"), Argument.oneOf("condition", conditions).optional())
            .handledBy(this::deleteIf));
    table.addLater(
        onString("delifeq", "Deletes a key if it has the given value.")
            .since("9.0.0")
            .arity(3)
            .flags(WRITE)
            .keys(1, 1, 1, "RM", "delete")
            .arguments(Argument.key("key"), Argument.of("value", "string"))
            .handledBy(this::deleteIfEqual));
    table.addLater(
        onString("digest", "Hashes a string with XXH3.")
            .arity(2)
            .flags(READONLY)
            .keys(1, 1, 1, "RO", "access")
            .arguments(Argument.key("key"))
            .handledBy(this::digest));
  }

  private static Command.Builder onString(String name, String summary) {
    return Command.named(name)
        .group("string")
        .since("8.4.0")
        .flags(FAST)
        .categories("string")
        .summary(summary)
        .complexity("O(N) in the length of the string.");
  }

  private void deleteIf(Call call) {
    if (call.argc() != 2 && call.argc() != 4) {
      throw ARITY;
    }
    // With a condition, look the key up as a read, as Redis does. A missing key then counts as a
    // keyspace miss.
    long entry =
        call.argc() == 4
            ? call.database().find(call.address(1), call.length(1), call.keyHash(1))
            : StringValue.findForWrite(call, 1);
    boolean deletes = entry != 0;
    if (deletes && call.argc() == 4) {
      if (Entry.type(entry) != Entry.STRING) {
        throw NOT_A_STRING;
      }
      Condition condition = ValueComparison.condition(call, 2);
      if (condition == Condition.NONE) {
        throw NOT_A_CONDITION;
      }
      deletes = comparison.holds(condition, entry, call, 3);
    }
    call.reply().integer(deletes && delete(call) ? 1 : 0);
  }

  private void deleteIfEqual(Call call) {
    long entry = StringValue.findForWrite(call, 1);
    StringValue.require(entry);
    call.reply().integer(comparison.holds(Condition.IFEQ, entry, call, 2) && delete(call) ? 1 : 0);
  }

  /** Deletes the command's first key and propagates that as DEL; false if it did not exist. */
  static boolean delete(Call call) {
    if (!call.database().delete(call.address(1), call.length(1), call.keyHash(1))) {
      return false;
    }
    call.changed();
    call.keyChanged(1);
    call.notify(KeyspaceEvents.GENERIC, "del", 1);
    call.effect(2).argument(DEL).argument(call.address(1), call.length(1));
    return true;
  }

  private void digest(Call call) {
    long entry = call.database().find(call.address(1), call.length(1), call.keyHash(1));
    StringValue.require(entry);
    if (entry == 0) {
      call.reply().nullBulk();
    } else {
      call.reply().bulk(comparison.digest(entry));
    }
  }
}

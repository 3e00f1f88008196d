package dev.millrace.engine.command.set;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.KeySpec;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.value.set.SetType;
import java.util.List;

/**
 * All commands on sets.
 *
 * <p>Owned by: executor thread.
 */
public final class SetCommands implements CommandGroup {
  private final SetType sets;

  public SetCommands(SetType sets) {
    this.sets = sets;
  }

  @Override
  public void declare(CommandTable table) {
    table.addAll(
        new MemberCommands(sets),
        new WholeSetCommands(sets),
        new PopCommands(sets),
        new IntersectionCommands(sets),
        new UnionCommands(sets));
  }

  static Command.Builder onSet(String name, String summary) {
    return Command.named(name).group("set").categories("set").summary(summary);
  }

  /** Declares a command of the form {@code numkeys key… options [LIMIT limit]}. */
  static Command.Builder counting(String name, String summary, Argument... options) {
    return onSet(name, summary)
        .arity(-3)
        .flags(CommandFlag.READONLY, CommandFlag.MOVABLEKEYS)
        .keys(new KeySpec(1, "", 0, KeySpec.Find.KEYNUM, 0, 1, 0, List.of("RO", "access"), ""))
        .arguments(Argument.of("numkeys", "integer"), Argument.key("key").multiple())
        .arguments(options)
        .arguments(Argument.of("limit", "integer").after("LIMIT").optional());
  }

  /**
   * Describes a key argument for COMMAND DOCS. The argument refers to the command's second key
   * spec.
   */
  static Argument secondKey(String name) {
    return new Argument(name, "key", "", 1, "", List.of(), List.of());
  }

  /**
   * Looks up a set for reading; returns 0 if it is missing.
   *
   * @throws CommandError WRONGTYPE
   */
  static long find(Call call, int key) {
    return require(call.database().find(call.address(key), call.length(key), call.keyHash(key)));
  }

  /**
   * Looks up a set for writing; returns 0 if it is missing.
   *
   * @throws CommandError WRONGTYPE
   */
  static long findForWrite(Call call, int key) {
    return require(
        call.database().findForWrite(call.address(key), call.length(key), call.keyHash(key)));
  }

  /**
   * Checks that an entry is a set or missing (0).
   *
   * @throws CommandError WRONGTYPE
   */
  static long require(long entry) {
    if (entry != 0 && Entry.type(entry) != Entry.SET) {
      throw CommandError.WRONG_TYPE;
    }
    return entry;
  }
}

package dev.millrace.engine.command.set;

import static dev.millrace.engine.command.CommandFlag.FAST;
import static dev.millrace.engine.command.CommandFlag.READONLY;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Elements;
import dev.millrace.engine.command.generic.ElementScan;
import dev.millrace.engine.command.generic.ScanOptions;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.value.set.MemberVisitor;
import dev.millrace.engine.value.set.SetType;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Commands that read a whole set: SCARD, SMEMBERS, SSCAN.
 *
 * <p>Owned by: executor thread.
 */
final class WholeSetCommands implements CommandGroup {
  private final SetType sets;
  private final ElementScan scan;
  private @Nullable ReplyWriter reply;

  // Preallocated to avoid an allocation per command.
  private final MemberVisitor replyMember = this::replyMember;
  private final MemberVisitor replyIfMatches = this::replyIfMatches;

  WholeSetCommands(SetType sets) {
    this.sets = sets;
    this.scan = new ElementScan(1, (entry, cursor) -> sets.scan(entry, cursor, replyIfMatches));
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        SetCommands.onSet("scard", "Counts the members of a set.")
            .since("1.0.0")
            .arity(2)
            .flags(READONLY, FAST)
            .keys(1, 1, 1, "RO")
            .complexity("O(1)")
            .arguments(Argument.key("key"))
            .handledBy(this::size));
    table.add(
        SetCommands.onSet("smembers", "Reads a whole set.")
            .since("1.0.0")
            .arity(2)
            .flags(READONLY)
            .tips("nondeterministic_output_order")
            .keys(1, 1, 1, "RO", "access")
            .complexity("O(N) in the number of members.")
            .arguments(Argument.key("key"))
            .handledBy(this::members));
    table.add(
        SetCommands.onSet("sscan", "Iterates over the members of a set with a cursor.")
            .since("2.8.0")
            .arity(-3)
            .flags(READONLY)
            .tips("nondeterministic_output")
            .keys(1, 1, 1, "RO", "access")
            .complexity("O(1) per call, O(N) in the number of members for a whole iteration.")
            .arguments(
                Argument.key("key"),
                Argument.of("cursor", "integer"),
                Argument.of("pattern", "pattern").after("MATCH").optional(),
                Argument.of("count", "integer").after("COUNT").optional())
            .handledBy(this::scan));
  }

  private void size(Call call) {
    long entry = SetCommands.find(call, 1);
    call.reply().integer(entry == 0 ? 0 : sets.size(entry));
  }

  private void members(Call call) {
    long entry = SetCommands.find(call, 1);
    reply = call.reply();
    call.reply().set(entry == 0 ? 0 : sets.size(entry));
    if (entry != 0) {
      sets.forEach(entry, replyMember);
    }
    reply = null;
  }

  private void scan(Call call) {
    long cursor = ScanOptions.cursor(call, 2);
    long entry = SetCommands.find(call, 1);
    reply = call.reply();
    scan.reply(call, entry, cursor);
    reply = null;
  }

  private void replyIfMatches(Element member) {
    if (scan.accept(member)) {
      replyMember(member);
    }
  }

  private void replyMember(Element member) {
    Elements.reply(Objects.requireNonNull(reply), member);
  }
}

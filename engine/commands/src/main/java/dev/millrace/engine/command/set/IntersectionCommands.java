package dev.millrace.engine.command.set;

import static dev.millrace.engine.command.CommandFlag.DENYOOM;
import static dev.millrace.engine.command.CommandFlag.READONLY;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Elements;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.value.set.MemberSet;
import dev.millrace.engine.value.set.MemberVisitor;
import dev.millrace.engine.value.set.SetType;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Set intersection: SINTER, SINTERSTORE, SINTERCARD. Iterates over the smallest set and looks up
 * its members in the others.
 *
 * <p>Owned by: executor thread.
 */
final class IntersectionCommands implements CommandGroup {
  private final SetType sets;
  private final SourceSets sources;
  private long found;
  private long limit;
  private @Nullable ReplyWriter reply;
  private @Nullable MemberSet collected;

  // Preallocated to avoid an allocation per command.
  private final MemberVisitor replyCommon = this::replyCommon;
  private final MemberVisitor collectCommon = this::collectCommon;
  private final MemberVisitor countCommon = this::countCommon;

  IntersectionCommands(SetType sets) {
    this.sets = sets;
    this.sources = new SourceSets(sets);
  }

  @Override
  public void declare(CommandTable table) {
    String complexity = "O(N*M) in the size of the smallest set and the number of sets.";
    table.add(
        SetCommands.onSet("sinter", "Returns the intersection of sets.")
            .since("1.0.0")
            .arity(-2)
            .flags(READONLY)
            .tips("nondeterministic_output_order")
            .keys(1, -1, 1, "RO", "access")
            .complexity(complexity)
            .arguments(Argument.key("key").multiple())
            .handledBy(this::intersect));
    table.add(
        SetCommands.onSet("sinterstore", "Stores the members that all the sets have.")
            .since("1.0.0")
            .arity(-3)
            .flags(WRITE, DENYOOM)
            .keys(1, 1, 1, table.version().isRedis70() ? "RW" : "OW", "update")
            .keys(2, -1, 1, "RO", "access")
            .complexity(complexity)
            .arguments(Argument.key("destination"), SetCommands.secondKey("key").multiple())
            .handledBy(this::store));
    table.add(
        SetCommands.counting("sintercard", "Counts the members of the intersection of sets.")
            .since("7.0.0")
            .complexity(complexity)
            .handledBy(this::count));
  }

  private void intersect(Call call) {
    sources.find(call, 1, call.argc());
    if (sources.hasMissing()) {
      call.reply().set(0);
      return;
    }
    sources.sort(0, true);
    found = 0;
    call.reply().begin();
    reply = call.reply();
    sets.forEach(sources.get(0), replyCommon);
    reply = null;
    call.reply().endSet(found);
  }

  private void store(Call call) {
    sources.find(call, 2, call.argc());
    if (sources.hasMissing()) {
      sources.deleteTarget(call);
      call.reply().integer(0);
      return;
    }
    sources.sort(0, true);
    try (MemberSet result = sets.collect()) {
      collected = result;
      sets.forEach(sources.get(0), collectCommon);
      sources.store(call, result, "sinterstore");
    } finally {
      collected = null;
    }
  }

  private void count(Call call) {
    limit = sources.findCounted(call, false);
    found = 0;
    if (!sources.hasMissing()) {
      sources.sort(0, true);
      if (limit == 0) {
        sets.forEach(sources.get(0), countCommon);
      } else {
        long cursor = 0;
        do {
          cursor = sets.scan(sources.get(0), cursor, countCommon);
        } while (cursor != 0 && isBelowLimit());
      }
    }
    call.reply().integer(found);
  }

  /** Whether every set after the first contains the member. */
  private boolean isCommon(Element member) {
    for (int i = 1; i < sources.count(); i++) {
      if (sources.get(i) != sources.get(0) && !sets.contains(sources.get(i), member)) {
        return false;
      }
    }
    return true;
  }

  private void replyCommon(Element member) {
    if (isCommon(member)) {
      found++;
      Elements.reply(Objects.requireNonNull(reply), member);
    }
  }

  private void collectCommon(Element member) {
    if (isCommon(member)) {
      Objects.requireNonNull(collected).add(member);
    }
  }

  private void countCommon(Element member) {
    found += isBelowLimit() && isCommon(member) ? 1 : 0;
  }

  private boolean isBelowLimit() {
    return limit == 0 || found < limit;
  }
}

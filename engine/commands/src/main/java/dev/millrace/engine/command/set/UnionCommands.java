package dev.millrace.engine.command.set;

import static dev.millrace.engine.command.CommandFlag.DENYOOM;
import static dev.millrace.engine.command.CommandFlag.READONLY;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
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
 * Set union and difference: SUNION, SDIFF, and their STORE and CARD forms. SUNIONCARD counts
 * exactly even with APPROX.
 *
 * <p>A difference either looks up each member of the first set in the others, or copies the first
 * set and removes the members of the others. The algorithm is chosen as in Redis, because it
 * affects the encoding of the stored result.
 *
 * <p>Owned by: executor thread.
 */
final class UnionCommands implements CommandGroup {
  private static final long UNLIMITED = Long.MAX_VALUE;

  private final SetType sets;
  private final SourceSets sources;
  private @Nullable ReplyWriter reply;
  private @Nullable MemberSet collected;

  // Preallocated to avoid an allocation per command.
  private final MemberVisitor replyMember = this::replyMember;
  private final MemberVisitor collect = this::collect;
  private final MemberVisitor collectIfInNoOther = this::collectIfInNoOther;
  private final MemberVisitor removeMember = this::removeMember;

  UnionCommands(SetType sets) {
    this.sets = sets;
    this.sources = new SourceSets(sets);
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        replying("sunion", "Returns the members that any of the sets has.")
            .handledBy(call -> reply(call, false)));
    table.add(
        storing("sunionstore", "Stores the members that any of the sets has.")
            .handledBy(call -> store(call, false)));
    table.add(
        replying("sdiff", "Returns the difference between the first set and the others.")
            .handledBy(call -> reply(call, true)));
    table.add(
        storing(
                "sdiffstore",
                "Stores the difference between the first set and the others in a key.")
            .handledBy(call -> store(call, true)));
    table.addLater(
        counting(
                "sunioncard",
                "Counts the members of the union of sets.",
                Argument.token("approx", "APPROX").optional())
            .handledBy(call -> count(call, false)));
    table.addLater(
        counting("sdiffcard", "Counts the members of the first set that are in no other.")
            .handledBy(call -> count(call, true)));
  }

  private static Command.Builder counting(String name, String summary, Argument... options) {
    return SetCommands.counting(name, summary, options)
        .since("8.10.0")
        .complexity("O(N) in the number of members of all sets.");
  }

  private static Command.Builder replying(String name, String summary) {
    return SetCommands.onSet(name, summary)
        .since("1.0.0")
        .arity(-2)
        .flags(READONLY)
        .tips("nondeterministic_output_order")
        .keys(1, -1, 1, "RO", "access")
        .complexity("O(N) in the number of members of all sets.")
        .arguments(Argument.key("key").multiple());
  }

  private static Command.Builder storing(String name, String summary) {
    return SetCommands.onSet(name, summary)
        .since("1.0.0")
        .arity(-3)
        .flags(WRITE, DENYOOM)
        .keys(1, 1, 1, "OW", "update")
        .keys(2, -1, 1, "RO", "access")
        .complexity("O(N) in the number of members of all sets.")
        .arguments(Argument.key("destination"), SetCommands.secondKey("key").multiple());
  }

  private void reply(Call call, boolean difference) {
    sources.find(call, 1, call.argc());
    try (MemberSet result = sets.collect()) {
      combine(result, difference, UNLIMITED);
      call.reply().set(result.size());
      reply = call.reply();
      result.forEach(replyMember);
    } finally {
      reply = null;
    }
  }

  private void store(Call call, boolean difference) {
    sources.find(call, 2, call.argc());
    try (MemberSet result = sets.collect()) {
      combine(result, difference, UNLIMITED);
      sources.store(call, result, difference ? "sdiffstore" : "sunionstore");
    }
  }

  private void count(Call call, boolean difference) {
    long given = sources.findCounted(call, !difference);
    long limit = given == 0 ? UNLIMITED : given;
    try (MemberSet result = sets.collect()) {
      combine(result, difference, limit);
      call.reply().integer(Math.min(result.size(), limit));
    }
  }

  /** Collects the whole result, or at least {@code limit} of its members. */
  private void combine(MemberSet result, boolean difference, long limit) {
    collected = result;
    try {
      if (difference) {
        subtract(result, limit);
      } else {
        for (int i = 0; i < sources.count() && result.size() < limit; i++) {
          result.presize(Math.min(sources.size(sources.get(i)), limit));
          collectUpTo(limit, sources.get(i), collect);
        }
      }
    } finally {
      collected = null;
    }
  }

  private void subtract(MemberSet result, long limit) {
    long first = sources.get(0);
    if (first == 0 || sources.isFirstRepeated()) {
      return;
    }
    long lookUps = 0;
    long members = 0;
    for (int i = 0; i < sources.count(); i++) {
      if (sources.get(i) != 0) {
        lookUps += sets.size(first);
        members += sets.size(sources.get(i));
      }
    }
    if (lookUps / 2 <= members) {
      // Check the largest sets first, because they are the most likely to contain a member.
      sources.sort(1, false);
      collectUpTo(limit, first, collectIfInNoOther);
      return;
    }
    sets.forEach(first, collect);
    for (int i = 1; i < sources.count() && result.size() > 0; i++) {
      forEach(sources.get(i), removeMember);
    }
  }

  private void collectUpTo(long limit, long entry, MemberVisitor collector) {
    if (sources.size(entry) <= limit) {
      forEach(entry, collector);
      return;
    }
    long cursor = 0;
    do {
      cursor = sets.scan(entry, cursor, collector);
    } while (cursor != 0 && Objects.requireNonNull(collected).size() < limit);
  }

  private void forEach(long entry, MemberVisitor visitor) {
    if (entry != 0) {
      sets.forEach(entry, visitor);
    }
  }

  private void collect(Element member) {
    Objects.requireNonNull(collected).add(member);
  }

  private void collectIfInNoOther(Element member) {
    for (int i = 1; i < sources.count(); i++) {
      if (sources.get(i) != 0 && sets.contains(sources.get(i), member)) {
        return;
      }
    }
    collect(member);
  }

  private void removeMember(Element member) {
    Objects.requireNonNull(collected).remove(member);
  }

  private void replyMember(Element member) {
    Elements.reply(Objects.requireNonNull(reply), member);
  }
}

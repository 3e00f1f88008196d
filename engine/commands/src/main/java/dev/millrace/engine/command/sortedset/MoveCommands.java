package dev.millrace.engine.command.sortedset;

import static dev.millrace.engine.command.CommandFlag.BLOCKING;
import static dev.millrace.engine.command.CommandFlag.DENYOOM;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Elements;
import dev.millrace.engine.command.KeyAttempt;
import dev.millrace.engine.command.KeyWait;
import dev.millrace.engine.command.KeyWaiters;
import dev.millrace.engine.command.blocking.BlockTimeout;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.value.sortedset.SortedSetCursor;
import dev.millrace.engine.value.sortedset.SortedSetType;
import java.nio.charset.StandardCharsets;

/**
 * ZMOVE and BZMOVE of Redis 8.12, which move members with their scores between sorted sets. They
 * are propagated as ZADD and ZREMRANGEBYRANK.
 *
 * <p>Owned by: executor thread.
 */
final class MoveCommands implements CommandGroup {
  private static final CommandError BAD_COUNT =
      new CommandError("ERR count should be greater than 0");
  private static final CommandError NO_RANGE =
      new CommandError("ERR wrong number of arguments for 'zmove' command");

  private static final byte[] MIN = ascii("min");
  private static final byte[] MAX = ascii("max");
  private static final byte[] BYSCORE = ascii("byscore");
  private static final byte[] COUNT = ascii("count");
  private static final byte[] ZREMRANGEBYRANK = ascii("ZREMRANGEBYRANK");

  private enum Selection {
    LOWEST("zpopmin"),
    HIGHEST("zpopmax"),
    RANGE("zrem");

    final String event;

    Selection(String event) {
      this.event = event;
    }
  }

  private final SortedSetKeys keys;
  private final SortedSetType type;
  private final RangeArguments range;
  private final SortedSetCursor cursor;
  private final KeyAttempt attempt = (call, _) -> move(call, end(call), count(call, 5, 1));

  MoveCommands(SortedSetKeys keys) {
    this.keys = keys;
    this.type = keys.type;
    this.range = new RangeArguments(keys);
    this.cursor = type.cursor();
  }

  private static byte[] ascii(String word) {
    return word.getBytes(StandardCharsets.US_ASCII);
  }

  @Override
  public void declare(CommandTable table) {
    Argument min = Argument.token("min", "MIN");
    Argument max = Argument.token("max", "MAX");
    Argument scores =
        Argument.block(
            "score-range",
            Argument.token("byscore", "BYSCORE"),
            Argument.of("score-min", "double"),
            Argument.of("score-max", "double"));
    Argument count = Argument.of("count", "integer").after("COUNT").optional();
    table.addLater(
        moving("zmove", "Moves members from an end or a score range to another sorted set.")
            .arity(-4)
            .arguments(Argument.oneOf("selection", min, max, scores), count)
            .handledBy(this::moveNow));
    table.addLater(
        moving("bzmove", "Moves members between sorted sets; blocks until one is available.")
            .flags(BLOCKING)
            .arity(-5)
            .arguments(Argument.oneOf("where", min, max), Argument.of("timeout", "double"), count)
            .handledBy(this::moveOrWait));
  }

  private static Command.Builder moving(String name, String summary) {
    return Command.named(name)
        .group("sorted-set")
        .since("8.12.0")
        .flags(WRITE, DENYOOM)
        .categories("sortedset")
        .keys(1, 1, 1, "RW", "access", "delete")
        .keys(2, 2, 1, "RW", "update")
        .summary(summary)
        .complexity("O(M*log(N)) for M members and sorted sets of N.")
        .arguments(Argument.key("source"), Argument.key("destination", 1));
  }

  private void moveNow(Call call) {
    boolean moved =
        call.is(3, BYSCORE) ? moveRange(call) : move(call, end(call), count(call, 4, 1));
    if (!moved) {
      call.reply().nullArray();
    }
  }

  private boolean moveRange(Call call) {
    if (call.argc() < 6) {
      throw NO_RANGE;
    }
    range.read(call, RangeArguments.By.SCORE, 4, 5);
    return move(call, Selection.RANGE, count(call, 6, Long.MAX_VALUE));
  }

  private void moveOrWait(Call call) {
    Selection selection = end(call);
    long until = BlockTimeout.seconds(call, 4);
    if (move(call, selection, count(call, 5, 1))) {
      return;
    }
    boolean isSameKey =
        call.length(1) == call.length(2)
            && Memory.equal(call.address(1), call.address(2), call.length(1));
    if (isSameKey || call.client().mayNotBlock()) {
      call.reply().nullArray();
    } else {
      call.waiters()
          .await(call, 1, 1, KeyWaiters.typeMask(Entry.ZSET), until, attempt, KeyWait.NULL_ARRAY);
    }
  }

  private static Selection end(Call call) {
    if (!call.is(3, MIN) && !call.is(3, MAX)) {
      throw CommandError.SYNTAX;
    }
    return call.is(3, MIN) ? Selection.LOWEST : Selection.HIGHEST;
  }

  private static long count(Call call, int first, long defaultCount) {
    if (call.argc() == first) {
      return defaultCount;
    }
    if (call.argc() != first + 2 || !call.is(first, COUNT)) {
      throw CommandError.SYNTAX;
    }
    long count = call.longArgument(first + 1, BAD_COUNT);
    if (count < 1) {
      throw BAD_COUNT;
    }
    return count;
  }

  /** Moves the members and replies with them. Returns false if there are none to move. */
  private boolean move(Call call, Selection selection, long countMax) {
    long source = keys.findForWrite(call, 1);
    if (source == 0) {
      return false;
    }
    long target = keys.findForWrite(call, 2);
    long from = 0;
    long to = type.size(source);
    if (selection == Selection.RANGE) {
      range.apply(source, false);
      from = range.from;
      to = range.to;
    }
    long members = Math.min(countMax, to - from);
    if (members <= 0 || source == target) {
      return false;
    }
    boolean back = selection == Selection.HIGHEST;
    long changes = copy(call, source, target, back ? to - 1 : from, back, members);
    long lowest = back ? to - members : from;
    keys.removeRange(call, 1, source, lowest, members, selection.event);
    call.effect(4)
        .argument(ZREMRANGEBYRANK)
        .argument(call.address(1), call.length(1))
        .argument(lowest)
        .argument(lowest + members - 1);
    if (changes > 0) {
      call.changed(changes);
      call.keyChanged(2);
      call.notify(KeyspaceEvents.ZSET, "zadd", 2);
    }
    return true;
  }

  /** Copies members to the destination and the reply. Returns how many changed the destination. */
  private long copy(Call call, long source, long target, long rank, boolean back, long members) {
    Database database = call.database();
    long hash = call.keyHash(2);
    long entry = target;
    long changes = 0;
    int longest = 0;
    call.reply().array(members);
    type.at(source, rank, cursor);
    for (long i = 0; i < members; i++, cursor.step(back)) {
      Element member = cursor.member();
      double score = cursor.score();
      if (entry == 0) {
        entry = type.create(database, call.address(2), call.length(2), hash, member.length());
      }
      boolean exists = target != 0 && type.find(entry, member);
      if (!exists || type.score() != score) {
        entry = type.set(database, entry, hash, score, member, exists);
        changes++;
      }
      longest = Math.max(longest, member.length());
      call.reply().array(2);
      Elements.reply(call.reply(), member);
      call.reply().doubleValue(score);
    }
    if (changes > 0) {
      type.at(source, rank, cursor);
      SortedSetKeys.propagateMembers(call, 2, cursor, back, members, longest);
    }
    return changes;
  }
}

package dev.millrace.engine.command.list;

import static dev.millrace.engine.command.CommandFlag.BLOCKING;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.Elements;
import dev.millrace.engine.command.KeyAttempt;
import dev.millrace.engine.command.KeyWait;
import dev.millrace.engine.command.KeyWaiters;
import dev.millrace.engine.command.blocking.BlockTimeout;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.QuicklistCursor;
import dev.millrace.engine.value.list.ListBuilder;
import dev.millrace.engine.value.list.ListType;

/**
 * LMOVEM and BLMOVEM of Redis 8.10, which move several elements between lists. All elements are
 * popped before the first is pushed. They are propagated as a pop and pushes.
 *
 * <p>Owned by: executor thread.
 */
final class SeveralMoveCommands implements CommandGroup {
  private static final int ELEMENTS_PER_EFFECT = 512;
  private static final byte[] EXACTLY = Ends.ascii("exactly");
  private static final byte[] OBO = Ends.ascii("obo");
  private static final byte[] BULK = Ends.ascii("bulk");
  private static final byte[] LPUSH = Ends.ascii("LPUSH");
  private static final byte[] RPUSH = Ends.ascii("RPUSH");
  private static final CommandError BAD_COUNT =
      new CommandError("ERR count should be greater than 0");

  private final ListType lists;
  private final ListBuilder block;
  private final QuicklistCursor cursor = new QuicklistCursor();
  private final Element element = new Element();
  private final KeyAttempt attempt = (call, _) -> attempt(call);

  // Arguments of the current command.
  private boolean fromFirst;
  private boolean toFirst;
  private long countMin;
  private long countMax;
  private boolean keepsOrder;

  SeveralMoveCommands(ListType lists) {
    this.lists = lists;
    this.block = lists.builder();
  }

  @Override
  public void declare(CommandTable table) {
    Argument howMany =
        Argument.block(
                "how-many",
                Argument.oneOf(
                    "selector",
                    Argument.of("count", "integer").after("COUNT"),
                    Argument.of("exactly", "integer").after("EXACTLY")),
                Argument.oneOf(
                    "ordering", Argument.token("obo", "OBO"), Argument.token("bulk", "BULK")))
            .optional();
    table.addLater(
        moving("lmovem", "Moves elements from an end of a list to an end of another.")
            .arity(-5)
            .arguments(howMany)
            .handledBy(this::moveNow));
    table.addLater(
        moving("blmovem", "Moves elements between lists; blocks until enough are available.")
            .flags(BLOCKING)
            .arity(-6)
            .arguments(Argument.of("timeout", "double"), howMany)
            .handledBy(this::moveOrWait));
  }

  private static Command.Builder moving(String name, String summary) {
    return MoveCommands.move(name, "8.10.0", summary)
        .complexity("O(N) in the number of elements moved.")
        .arguments(MoveCommands.FROM, MoveCommands.TO);
  }

  private void moveNow(Call call) {
    readEnds(call);
    readCount(call, 5);
    if (!move(call)) {
      call.reply().nullArray();
    }
  }

  private void moveOrWait(Call call) {
    readEnds(call); // a bad end is reported before a bad timeout
    long until = BlockTimeout.seconds(call, 5);
    if (attempt(call)) {
      return;
    }
    if (call.client().mayNotBlock()) {
      call.reply().nullArray();
    } else {
      call.waiters()
          .await(call, 1, 1, KeyWaiters.typeMask(Entry.LIST), until, attempt, KeyWait.NULL_ARRAY);
    }
  }

  private boolean attempt(Call call) {
    readEnds(call);
    readCount(call, 6);
    return move(call);
  }

  private void readEnds(Call call) {
    fromFirst = Ends.isLeft(call, 3);
    toFirst = Ends.isLeft(call, 4);
  }

  private void readCount(Call call, int first) {
    countMin = 1;
    countMax = 1;
    keepsOrder = true;
    if (call.argc() == first) {
      return;
    }
    if (call.argc() != first + 3 || !(call.is(first, Ends.COUNT) || call.is(first, EXACTLY))) {
      throw CommandError.SYNTAX;
    }
    countMax = call.longArgument(first + 1, BAD_COUNT);
    if (countMax < 1) {
      throw BAD_COUNT;
    }
    countMin = call.is(first, EXACTLY) ? countMax : 1;
    keepsOrder = call.is(first + 2, BULK);
    if (!keepsOrder && !call.is(first + 2, OBO)) {
      throw CommandError.SYNTAX;
    }
  }

  /** Moves the elements and replies with them. Returns false if the source has too few. */
  private boolean move(Call call) {
    long source = Ends.find(call, 1);
    long length = source == 0 ? 0 : lists.length(source);
    if (length < countMin) {
      return false;
    }
    long target = Ends.find(call, 2);
    long count = Math.min(countMax, length);
    boolean isSameKey = source == target;
    block.begin();
    try {
      int longest = copyToBlock(source, count);
      if (isSameKey && count == length) {
        // Popping first would delete the key, and its expiry with it.
        target = pop(call, pushBlock(call, target, count, longest), !toFirst, count);
      } else {
        source = pop(call, source, fromFirst, count);
        target = pushBlock(call, isSameKey ? source : target, count, longest);
      }
    } finally {
      block.discard();
    }
    reply(call, target, count);
    call.changed(count);
    call.keyChanged(2);
    call.keyChanged(1);
    call.notify(KeyspaceEvents.LIST, toFirst ? "lpush" : "rpush", 2);
    call.notify(KeyspaceEvents.LIST, fromFirst ? "lpop" : "rpop", 1);
    if (source == 0) {
      call.notify(KeyspaceEvents.GENERIC, "del", 1);
    }
    return true;
  }

  /** Copies the elements in the order of their pushes, and returns the length of the longest. */
  private int copyToBlock(long source, long count) {
    boolean forward = keepsOrder ? !toFirst : fromFirst;
    long start = fromFirst ? 0 : -count;
    lists.seek(source, forward ? start : start + count - 1, cursor);
    int longest = 0;
    for (long i = 0; i < count; i++, cursor.move(forward)) {
      cursor.read(element);
      block.append(element);
      longest = Math.max(longest, element.length());
    }
    return longest;
  }

  private long pop(Call call, long entry, boolean first, long count) {
    long start = first ? 0 : lists.length(entry) - count;
    long rest = lists.removeRange(call.database(), entry, call.keyHash(1), start, count);
    call.effect(3)
        .argument(first ? Ends.LPOP : Ends.RPOP)
        .argument(call.address(1), call.length(1))
        .argument(count);
    return rest;
  }

  private long pushBlock(Call call, long target, long count, int longest) {
    long key = call.address(2);
    int keyLength = call.length(2);
    long hash = call.keyHash(2);
    long entry = target;
    int step = Effects.elementsPerCommand(longest, ELEMENTS_PER_EFFECT);
    block.rewind(cursor);
    for (long left = count; left > 0; left -= step) {
      int elements = (int) Math.min(left, step);
      Effects push =
          call.effect(2 + elements).argument(toFirst ? LPUSH : RPUSH).argument(key, keyLength);
      for (int i = 0; i < elements; i++, cursor.next()) {
        cursor.read(element);
        entry = lists.push(call.database(), key, keyLength, hash, entry, toFirst, element);
        Elements.argument(push, element);
      }
    }
    return entry;
  }

  private void reply(Call call, long target, long count) {
    call.reply().array(count);
    lists.seek(target, toFirst ? 0 : -count, cursor);
    for (long i = 0; i < count; i++, cursor.next()) {
      cursor.read(element);
      Elements.reply(call.reply(), element);
    }
  }
}

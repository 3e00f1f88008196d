package dev.millrace.engine.command.generic;

import static dev.millrace.engine.command.CommandFlag.FAST;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.ExpiryMode;
import java.nio.charset.StandardCharsets;

/**
 * Commands that set or clear a key's expiry: EXPIRE, PEXPIRE, EXPIREAT, PEXPIREAT, PERSIST.
 *
 * <p>An expiry is always propagated as an absolute PEXPIREAT, or as DEL if it is in the past.
 *
 * <p>Owned by: executor thread.
 */
final class ExpireCommands implements CommandGroup {
  private static final byte[] NX = "nx".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] XX = "xx".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] GT = "gt".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] LT = "lt".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] DEL = "DEL".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] PEXPIREAT = "PEXPIREAT".getBytes(StandardCharsets.US_ASCII);

  private static final int FLAG_NX = 1;
  private static final int FLAG_XX = 2;
  private static final int FLAG_GT = 4;
  private static final int FLAG_LT = 8;

  private static final CommandError NX_WITH_OTHERS =
      new CommandError("ERR NX and XX, GT or LT options at the same time are not compatible");
  private static final CommandError GT_WITH_LT =
      new CommandError("ERR GT and LT options at the same time are not compatible");

  @Override
  public void declare(CommandTable table) {
    table.add(
        expiring(
                "expire",
                "1.0.0",
                "seconds",
                "integer",
                "Makes a key expire after that many seconds.")
            .handledBy(call -> expire(call, true, true)));
    table.add(
        expiring(
                "pexpire",
                "2.6.0",
                "milliseconds",
                "integer",
                "Makes a key expire after that many milliseconds.")
            .handledBy(call -> expire(call, false, true)));
    table.add(
        expiring(
                "expireat",
                "1.2.0",
                "unix-time-seconds",
                "unix-time",
                "Sets a key's expiry as a Unix time in seconds.")
            .handledBy(call -> expire(call, true, false)));
    table.add(
        expiring(
                "pexpireat",
                "2.6.0",
                "unix-time-milliseconds",
                "unix-time",
                "Sets a key's expiry as a Unix time in milliseconds.")
            .handledBy(call -> expire(call, false, false)));
    table.add(
        Command.named("persist")
            .group("generic")
            .since("2.2.0")
            .arity(2)
            .flags(WRITE, FAST)
            .categories("keyspace")
            .keys(1, 1, 1, "RW", "update")
            .summary("Removes a key's expiry.")
            .complexity("O(1)")
            .arguments(Argument.key("key"))
            .handledBy(this::persist));
  }

  private static Command.Builder expiring(
      String name, String since, String argument, String argumentType, String summary) {
    return Command.named(name)
        .group("generic")
        .since(since)
        .arity(-3)
        .flags(WRITE, FAST)
        .categories("keyspace")
        .keys(1, 1, 1, "RW", "update")
        .summary(summary)
        .complexity("O(1)")
        .arguments(
            Argument.key("key"),
            Argument.of(argument, argumentType),
            Argument.oneOf(
                    "condition",
                    Argument.token("nx", "NX"),
                    Argument.token("xx", "XX"),
                    Argument.token("gt", "GT"),
                    Argument.token("lt", "LT"))
                .since("7.0.0")
                .optional());
  }

  private static void expire(Call call, boolean inSeconds, boolean relative) {
    int conditions = conditions(call);
    long at = expiryMillis(call, inSeconds, relative);
    Database database = call.database();
    long hash = call.keyHash(1);
    long entry = database.findForWrite(call.address(1), call.length(1), hash);
    if (entry == 0 || (conditions != 0 && !conditionsMet(conditions, Entry.expireAt(entry), at))) {
      call.reply().integer(0);
      return;
    }
    call.changed();
    String event = "expire";
    // Only a master deletes expired keys; a replica waits for the master's DEL.
    if (at <= call.nowMillis() && call.keyspace().expiryMode() == ExpiryMode.DELETE) {
      database.delete(entry, hash);
      event = "del";
      call.effect(2).argument(DEL).argument(call.address(1), call.length(1));
    } else {
      database.expiry().set(entry, hash, Math.max(0, at));
      if (inSeconds || relative) {
        propagate(call, at);
      }
    }
    call.keyChanged(1);
    call.notify(KeyspaceEvents.GENERIC, event, 1);
    call.reply().integer(1);
  }

  private static int conditions(Call call) {
    int conditions = 0;
    for (int i = 3; i < call.argc(); i++) {
      if (call.is(i, NX)) {
        conditions |= FLAG_NX;
      } else if (call.is(i, XX)) {
        conditions |= FLAG_XX;
      } else if (call.is(i, GT)) {
        conditions |= FLAG_GT;
      } else if (call.is(i, LT)) {
        conditions |= FLAG_LT;
      } else {
        throw new CommandError("ERR Unsupported option " + call.text(i));
      }
    }
    if ((conditions & FLAG_NX) != 0 && conditions != FLAG_NX) {
      throw NX_WITH_OTHERS;
    }
    if ((conditions & FLAG_GT) != 0 && (conditions & FLAG_LT) != 0) {
      throw GT_WITH_LT;
    }
    return conditions;
  }

  /** Parses the expiry time as Unix milliseconds. A past time may be negative. */
  private static long expiryMillis(Call call, boolean inSeconds, boolean relative) {
    long value = call.longArgument(2);
    if (inSeconds && (value > Long.MAX_VALUE / 1000 || value < Long.MIN_VALUE / 1000)) {
      throw invalidExpiry(call);
    }
    long millis = inSeconds ? value * 1000 : value;
    long base = relative ? call.writtenMillis() : 0;
    if (millis > Long.MAX_VALUE - base) {
      throw invalidExpiry(call);
    }
    return millis + base;
  }

  private static CommandError invalidExpiry(Call call) {
    return new CommandError(
        "ERR invalid expire time in '" + call.command().fullName() + "' command");
  }

  /**
   * Whether the NX/XX/GT/LT conditions allow the change. A key without a TTL counts as having an
   * infinite TTL.
   */
  private static boolean conditionsMet(int conditions, long current, long wanted) {
    boolean expires = current != Entry.NO_EXPIRY;
    if ((conditions & FLAG_NX) != 0 && expires) {
      return false;
    }
    if ((conditions & FLAG_XX) != 0 && !expires) {
      return false;
    }
    if ((conditions & FLAG_GT) != 0 && (!expires || wanted <= current)) {
      return false;
    }
    return (conditions & FLAG_LT) == 0 || !expires || wanted < current;
  }

  /**
   * Propagates the command as PEXPIREAT. As in Redis, the NX/XX/GT/LT conditions are included. That
   * is safe, because a condition that held on the master also holds when the command is replayed.
   */
  private static void propagate(Call call, long at) {
    call.effect(call.argc())
        .argument(PEXPIREAT)
        .arguments(call.request(), 1, 2)
        .argument(at)
        .arguments(call.request(), 3, call.argc());
  }

  private void persist(Call call) {
    Database database = call.database();
    long hash = call.keyHash(1);
    long entry = database.findForWrite(call.address(1), call.length(1), hash);
    if (entry == 0 || !database.expiry().persist(entry, hash)) {
      call.reply().integer(0);
      return;
    }
    call.changed();
    call.keyChanged(1);
    call.notify(KeyspaceEvents.GENERIC, "persist", 1);
    call.reply().integer(1);
  }
}

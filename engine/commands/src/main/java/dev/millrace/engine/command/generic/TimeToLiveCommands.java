package dev.millrace.engine.command.generic;

import static dev.millrace.engine.command.CommandFlag.FAST;
import static dev.millrace.engine.command.CommandFlag.READONLY;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.keyspace.Entry;

/**
 * Commands that return a key's expiry: TTL, PTTL, EXPIRETIME, PEXPIRETIME. They return -2 for a
 * missing key and -1 for no expiry. Seconds are rounded to the nearest integer.
 *
 * <p>Owned by: executor thread.
 */
final class TimeToLiveCommands implements CommandGroup {
  private static final long NO_KEY = -2;
  private static final long NO_EXPIRY = -1;

  @Override
  public void declare(CommandTable table) {
    table.add(
        declaration("ttl", "1.0.0", "Returns the seconds until a key expires.")
            .tips("nondeterministic_output")
            .handledBy(call -> replyWithExpiry(call, true, true)));
    table.add(
        declaration("pttl", "2.6.0", "Returns the milliseconds until a key expires.")
            .tips("nondeterministic_output")
            .handledBy(call -> replyWithExpiry(call, false, true)));
    table.add(
        declaration(
                "expiretime", "7.0.0", "Returns the Unix time in seconds at which a key expires.")
            .handledBy(call -> replyWithExpiry(call, true, false)));
    table.add(
        declaration(
                "pexpiretime",
                "7.0.0",
                "Returns the Unix time in milliseconds at which a key expires.")
            .handledBy(call -> replyWithExpiry(call, false, false)));
  }

  private static Command.Builder declaration(String name, String since, String summary) {
    return Command.named(name)
        .group("generic")
        .since(since)
        .arity(2)
        .flags(READONLY, FAST)
        .categories("keyspace")
        .keys(1, 1, 1, "RO", "access")
        .summary(summary)
        .complexity("O(1)")
        .arguments(Argument.key("key"));
  }

  private static void replyWithExpiry(Call call, boolean inSeconds, boolean relative) {
    long entry = call.database().peek(call.address(1), call.length(1), call.keyHash(1));
    if (entry == 0) {
      call.reply().integer(NO_KEY);
      return;
    }
    if (!Entry.hasExpiry(entry)) {
      call.reply().integer(NO_EXPIRY);
      return;
    }
    long at = Entry.expireAt(entry);
    long millis = relative ? Math.max(0, at - call.nowMillis()) : at;
    call.reply().integer(inSeconds ? (millis + 500) / 1000 : millis);
  }
}

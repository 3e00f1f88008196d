package dev.millrace.engine.command.string;

import static dev.millrace.engine.command.CommandFlag.DENYOOM;
import static dev.millrace.engine.command.CommandFlag.MOVABLEKEYS;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.KeySpec;
import dev.millrace.engine.command.SkippedKeys;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Database;
import java.util.List;

/**
 * MSETEX: sets several keys with one expiry. It is propagated as a transaction of SETs, which Redis
 * 7.0 can apply.
 *
 * <p>Owned by: executor thread.
 */
final class MultiSetExCommand implements CommandGroup {
  private static final int FIRST_KEY = 2;
  private static final CommandError BAD_COUNT = new CommandError("ERR invalid numkeys value");
  private static final CommandError TOO_FEW =
      new CommandError("ERR wrong number of key-value pairs");

  private final StringOptions options = new StringOptions();

  @Override
  public void declare(CommandTable table) {
    table.addLater(
        Command.named("msetex")
            .group("string")
            .since("8.4.0")
            .arity(-4)
            .flags(WRITE, DENYOOM, MOVABLEKEYS)
            .categories("string")
            .keys(new KeySpec(1, "", 0, KeySpec.Find.KEYNUM, 0, 2, 0, List.of("OW", "update"), ""))
            .tips("request_policy:multi_shard", "response_policy:all_succeeded")
            .summary("Sets several keys to string values atomically, with one expiry.")
            .complexity("O(N) in the number of keys.")
            .arguments(
                Argument.of("numkeys", "integer"),
                Argument.block("data", Argument.key("key"), Argument.of("value", "string"))
                    .multiple(),
                Argument.oneOf("condition", Argument.token("nx", "NX"), Argument.token("xx", "XX"))
                    .optional(),
                StringOptions.expiration(Argument.token("keepttl", "KEEPTTL")))
            .handledBy(this::run));
  }

  private void run(Call call) {
    long count = call.longArgument(1, BAD_COUNT);
    if (count < 1 || count > Integer.MAX_VALUE) {
      throw BAD_COUNT;
    }
    if (count * 2 > call.argc() - FIRST_KEY) {
      throw TOO_FEW;
    }
    int end = FIRST_KEY + 2 * (int) count;
    options.readMultiSet(call, end);
    long expireAt = options.expiryToStore(call);
    if (options.onlyIfAbsent || options.onlyIfPresent) {
      for (int key = FIRST_KEY; key < end; key += 2) {
        if ((StringValue.findForWrite(call, key) != 0) != options.onlyIfPresent) {
          if (options.onlyIfPresent) {
            SkippedKeys.refuseMissing(call);
          }
          call.reply().integer(0);
          return;
        }
      }
    }
    for (int key = FIRST_KEY; key < end; key += 2) {
      SetCommands.storeSilently(call, key, key + 1, expireAt);
      if (expireAt != Database.NO_EXPIRY && expireAt != Database.KEEP_EXPIRY) {
        call.notify(KeyspaceEvents.GENERIC, "expire", key);
      }
      call.notify(KeyspaceEvents.STRING, "set", key);
      SetCommands.propagate(call, key, key + 1, expireAt);
    }
    call.changed(count);
    call.reply().integer(1);
  }
}

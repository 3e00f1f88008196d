package dev.millrace.engine.admin;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.keyspace.Database;
import java.nio.charset.StandardCharsets;
import java.util.function.LongSupplier;

/**
 * TIME, SWAPDB and LOLWUT.
 *
 * <p>Owned by: executor thread.
 */
public final class ServerCommands implements CommandGroup {
  private static final CommandError ONE_DATABASE =
      new CommandError("ERR SWAPDB is not allowed in cluster mode");
  private static final CommandError BAD_FIRST = new CommandError("ERR invalid first DB index");
  private static final CommandError BAD_SECOND = new CommandError("ERR invalid second DB index");

  private final LongSupplier clockMicros;
  private final byte[] lolwut;

  /**
   * Creates the commands.
   *
   * @param clockMicros microseconds since the epoch
   * @param redisVersion the emulated Redis version, printed by LOLWUT
   */
  public ServerCommands(LongSupplier clockMicros, String redisVersion) {
    this.clockMicros = clockMicros;
    this.lolwut =
        ("      .--.\n"
                + "  .--(    )--.\n"
                + " ( --- () --- )  ~ ~~ ~~~ ~~~~ ~~~~~\n"
                + "  '--(    )--'\n"
                + "      '--'\n"
                + "Redis ver. "
                + redisVersion
                + "\n")
            .getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public void declare(CommandTable table) {
    table.add(ServerDeclarations.time().handledBy(this::time));
    table.add(swapdb());
    table.add(ServerDeclarations.lolwut().handledBy(this::lolwut));
  }

  private void time(Call call) {
    long micros = clockMicros.getAsLong();
    call.reply().array(2);
    call.reply().bulkInteger(micros / 1_000_000);
    call.reply().bulkInteger(micros % 1_000_000);
  }

  /** SWAPDB, which a replay of the AOF needs too. */
  public static Command.Builder swapdb() {
    return ServerDeclarations.swapdb().handledBy(ServerCommands::swap);
  }

  private static void swap(Call call) {
    if (call.keyspace().hashing().encodesSlot()) {
      throw ONE_DATABASE;
    }
    int first = index(call, 1, BAD_FIRST);
    int second = index(call, 2, BAD_SECOND);
    int databases = call.keyspace().databases();
    if (first < 0 || second < 0 || first >= databases || second >= databases) {
      throw CommandError.BAD_DATABASE;
    }
    if (first != second) {
      Database one = call.keyspace().database(first);
      Database other = call.keyspace().database(second);
      call.watches().swapping(one, other);
      call.keyspace().swap(first, second);
      call.waiters().replaced(one);
      call.waiters().replaced(other);
    }
    call.changed();
    call.reply().ok();
  }

  private static int index(Call call, int argument, CommandError invalid) {
    long index = call.longArgument(argument, invalid);
    if (index != (int) index) {
      throw invalid;
    }
    return (int) index;
  }

  private void lolwut(Call call) {
    if (call.argc() >= 3 && call.text(1).equalsIgnoreCase("version")) {
      long version = call.longArgument(2);
      // In Redis, LOLWUT versions 5 and 6 take arguments that size the picture. Validate them but
      // ignore their values, because Millrace always prints the same picture.
      int sizes = version == 5 ? 3 : version == 6 ? 2 : 0;
      for (int i = 3; i < Math.min(call.argc(), 3 + sizes); i++) {
        call.longArgument(i);
      }
    }
    call.reply().verbatim("txt", lolwut);
  }
}

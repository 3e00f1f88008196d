package dev.millrace.engine.command.generic;

import static dev.millrace.engine.command.CommandFlag.LOADING;
import static dev.millrace.engine.command.CommandFlag.READONLY;
import static dev.millrace.engine.command.CommandFlag.STALE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.HelpText;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.Keyspace;
import java.util.function.BooleanSupplier;

/**
 * OBJECT: inspects how a value is stored.
 *
 * <p>Owned by: executor thread.
 */
final class ObjectCommands implements CommandGroup {
  /** The reference count that Redis reports for its shared small integers. */
  private static final long SHARED_REFERENCES = Integer.MAX_VALUE;

  private static final long SHARED_NUMBERS = 10_000;

  private static final String SWITCHING =
      " Please note that when switching between policies at runtime LRU and LFU data will take some"
          + " time to adjust.";
  private static final CommandError IDLETIME_UNDER_LFU =
      new CommandError(
          "ERR An LFU maxmemory policy is selected, idle time not tracked." + SWITCHING);
  private static final CommandError FREQ_WITHOUT_LFU =
      new CommandError(
          "ERR An LFU maxmemory policy is not selected, access frequency not tracked." + SWITCHING);

  private static final CommandHandler HELP =
      HelpText.of(
          "OBJECT",
          "ENCODING <key>",
          "    The name of the structure that holds the value, such as listpack.",
          "FREQ <key>",
          "    The key's logarithmic access counter. Needs an LFU maxmemory-policy.",
          "IDLETIME <key>",
          "    Seconds since a command last used the key. Not with an LFU maxmemory-policy.",
          "REFCOUNT <key>",
          "    The reference count that Redis would report for the value.");

  private final BooleanSupplier limitsMemory;

  ObjectCommands(BooleanSupplier limitsMemory) {
    this.limitsMemory = limitsMemory;
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        Command.named("object")
            .group("generic")
            .since("2.2.3")
            .arity(-2)
            .summary("Groups the subcommands that inspect values.")
            .complexity("Depends on the subcommand.")
            .subcommand(
                subcommand("encoding", "2.2.3", "Returns the encoding of a value.", this::encoding))
            .subcommand(
                subcommand(
                    "idletime",
                    "2.2.3",
                    "Returns the time since a key was last accessed.",
                    this::idleTime))
            .subcommand(
                Command.named("help")
                    .since("6.2.0")
                    .arity(2)
                    .flags(LOADING, STALE)
                    .categories("keyspace")
                    .summary("Lists the subcommands.")
                    .complexity("O(1)")
                    .handledBy(HELP))
            .subcommand(
                subcommand(
                    "freq", "4.0.0", "Returns the access frequency of a key.", this::frequency))
            .subcommand(
                subcommand(
                    "refcount", "2.2.3", "Counts the references to a value.", this::references)));
  }

  private static Command.Builder subcommand(
      String name, String since, String summary, CommandHandler handler) {
    return Command.named(name)
        .since(since)
        .arity(3)
        .flags(READONLY)
        .categories("keyspace")
        .keys(2, 2, 1, "RO")
        .tips("nondeterministic_output")
        .summary(summary)
        .complexity("O(1)")
        .arguments(Argument.key("key"))
        .handledBy(handler);
  }

  /** Looks up the key. If it is missing, replies with null and returns 0. */
  private static long find(Call call) {
    long entry = call.database().inspect(call.address(2), call.length(2), call.keyHash(2));
    if (entry == 0) {
      call.reply().nullBulk();
    }
    return entry;
  }

  private void encoding(Call call) {
    long entry = find(call);
    if (entry != 0) {
      call.reply().bulk(call.keyspace().inspection().encodingName(entry));
    }
  }

  private void idleTime(Call call) {
    long entry = find(call);
    if (entry == 0) {
      return;
    }
    if (call.keyspace().evictionPolicy().isLfu()) {
      throw IDLETIME_UNDER_LFU;
    }
    call.reply().integer(call.keyspace().inspection().idleSeconds(entry));
  }

  private void frequency(Call call) {
    long entry = find(call);
    if (entry == 0) {
      return;
    }
    if (!call.keyspace().evictionPolicy().isLfu()) {
      throw FREQ_WITHOUT_LFU;
    }
    call.reply().integer(call.keyspace().inspection().frequency(entry));
  }

  private void references(Call call) {
    long entry = find(call);
    if (entry == 0) {
      return;
    }
    boolean small =
        call.repliesAsRedis70()
            && Entry.isInt(entry)
            && Entry.longValue(entry) >= 0
            && Entry.longValue(entry) < SHARED_NUMBERS;
    call.reply().integer(small && sharesNumbers(call.keyspace()) ? SHARED_REFERENCES : 1);
  }

  /**
   * Whether Redis would let keys share one object for each small integer. Redis stops sharing if
   * {@code maxmemory} is set and the eviction policy tracks each value's use, as LRU and LFU do.
   */
  private boolean sharesNumbers(Keyspace keyspace) {
    if (!limitsMemory.getAsBoolean()) {
      return true;
    }
    return switch (keyspace.evictionPolicy()) {
      case ALLKEYS_LRU, ALLKEYS_LFU, VOLATILE_LRU, ALLKEYS_LRM, VOLATILE_LRM, VOLATILE_LFU -> false;
      case NOEVICTION, ALLKEYS_RANDOM, VOLATILE_RANDOM, VOLATILE_TTL -> true;
    };
  }
}

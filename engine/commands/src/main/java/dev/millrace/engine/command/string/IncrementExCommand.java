package dev.millrace.engine.command.string;

import static dev.millrace.engine.command.CommandFlag.DENYOOM;
import static dev.millrace.engine.command.CommandFlag.FAST;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/**
 * INCREX of Redis 8.8, with NX and XX of Valkey 9.2: an increment with bounds and an expiry. It is
 * propagated as a SET of the result.
 *
 * <p>Owned by: executor thread.
 */
final class IncrementExCommand implements CommandGroup {
  private static final String NOT_INTEGER = " is not an integer or out of range";
  private static final String NOT_FLOAT = " is not a valid float";
  private static final CommandError BAD_INTEGER = new CommandError("ERR Increment" + NOT_INTEGER);
  private static final CommandError BAD_LOWER = new CommandError("ERR LBOUND" + NOT_INTEGER);
  private static final CommandError BAD_UPPER = new CommandError("ERR UBOUND" + NOT_INTEGER);
  private static final CommandError BAD_FLOAT = new CommandError("ERR Increment" + NOT_FLOAT);
  private static final CommandError BAD_LOWER_FLOAT = new CommandError("ERR LBOUND" + NOT_FLOAT);
  private static final CommandError BAD_UPPER_FLOAT = new CommandError("ERR UBOUND" + NOT_FLOAT);
  private static final CommandError BOUNDS_CROSS =
      new CommandError("ERR LBOUND can't be greater than UBOUND");
  private static final CommandError INFINITE_INCREMENT =
      new CommandError("ERR BYFLOAT increment cannot be Infinity");
  private static final CommandError INFINITE_VALUE =
      new CommandError("ERR value cannot be Infinity");
  private static final CommandError APPLIED_OVERFLOW =
      new CommandError("ERR applied increment would overflow");
  private static final CommandError APPLIED_INFINITE =
      new CommandError("ERR applied increment would be Infinity");

  private final IncrementOptions options = new IncrementOptions();

  @Override
  public void declare(CommandTable table) {
    table.addLater(
        Command.named("increx")
            .group("string")
            .since("8.8.0")
            .arity(-2)
            .flags(WRITE, DENYOOM, FAST)
            .categories("string")
            .keys(1, 1, 1, "RW", "access", "update")
            .summary("Increments a key within bounds and sets its expiry.")
            .complexity("O(1)")
            .arguments(
                Argument.key("key"),
                Argument.oneOf("condition", Argument.token("nx", "NX"), Argument.token("xx", "XX"))
                    .optional(),
                Argument.oneOf(
                        "increment",
                        Argument.of("float", "double").after("BYFLOAT"),
                        Argument.of("integer", "integer").after("BYINT"))
                    .optional(),
                Argument.token("saturate", "SATURATE").optional(),
                Argument.of("lowerbound", "string").after("LBOUND").optional(),
                Argument.of("upperbound", "string").after("UBOUND").optional(),
                StringOptions.expiration(Argument.token("persist", "PERSIST")),
                Argument.token("enx", "ENX").optional())
            .handledBy(this::run));
  }

  private void run(Call call) {
    options.read(call);
    if (options.byFloat) {
      addFloat(call);
    } else {
      addInteger(call);
    }
  }

  private void addInteger(Call call) {
    long increment = integer(call, options.incrementArgument, 1, BAD_INTEGER);
    long lower = integer(call, options.lowerArgument, Long.MIN_VALUE, BAD_LOWER);
    long upper = integer(call, options.upperArgument, Long.MAX_VALUE, BAD_UPPER);
    if (lower > upper) {
      throw BOUNDS_CROSS;
    }
    long requested = requestedExpiry(call);
    long entry = StringValue.findForWrite(call, 1);
    StringValue.require(entry);
    long before = entry == 0 ? 0 : CounterCommands.number(entry);
    if (options.skips(entry)) {
      reply(call, before, 0);
      return;
    }
    long after = before + increment;
    boolean overflows = ((before ^ after) & (increment ^ after)) < 0;
    if (overflows || after < lower || after > upper) {
      if (!options.saturates) {
        reply(call, before, 0);
        return;
      }
      after = overflows ? (increment > 0 ? upper : lower) : Math.clamp(after, lower, upper);
      if (((after ^ before) & (after ^ (after - before))) < 0) {
        throw APPLIED_OVERFLOW;
      }
    }
    reply(call, after, after - before);
    long expireAt = expiryToStore(entry, requested);
    if (SetCommands.isPast(call, expireAt)) {
      ComparingCommands.delete(call);
      return;
    }
    boolean hadExpiry = entry != 0 && Entry.hasExpiry(entry);
    CounterCommands.storeNumber(call, entry, after, expireAt);
    Effects effect = stored(call, "incrby", expireAt, hadExpiry);
    SetCommands.endEffect(effect.argument(after), expireAt);
  }

  private void addFloat(Call call) {
    LongDouble increment = real(call, options.incrementArgument, LongDouble.of(1), BAD_FLOAT);
    if (increment.isInfinite()) {
      throw INFINITE_INCREMENT;
    }
    LongDouble lower = real(call, options.lowerArgument, LongDouble.MAX.negate(), BAD_LOWER_FLOAT);
    LongDouble upper = real(call, options.upperArgument, LongDouble.MAX, BAD_UPPER_FLOAT);
    if (lower.isAbove(upper)) {
      throw BOUNDS_CROSS;
    }
    long requested = requestedExpiry(call);
    long entry = StringValue.findForWrite(call, 1);
    StringValue.require(entry);
    LongDouble before = entry == 0 ? LongDouble.of(0) : CounterCommands.real(entry);
    if (before.isInfinite()) {
      throw INFINITE_VALUE;
    }
    if (options.skips(entry)) {
      reply(call, before, LongDouble.of(0));
      return;
    }
    LongDouble after = Objects.requireNonNull(before.plus(increment));
    if (after.isInfinite() || after.isAbove(upper) || lower.isAbove(after)) {
      if (!options.saturates) {
        reply(call, before, LongDouble.of(0));
        return;
      }
      after = after.isAbove(upper) ? upper : lower.isAbove(after) ? lower : after;
    }
    LongDouble applied = Objects.requireNonNull(after.plus(before.negate()));
    if (applied.isInfinite()) {
      throw APPLIED_INFINITE;
    }
    reply(call, after, applied);
    long expireAt = expiryToStore(entry, requested);
    if (SetCommands.isPast(call, expireAt)) {
      ComparingCommands.delete(call);
      return;
    }
    boolean hadExpiry = entry != 0 && Entry.hasExpiry(entry);
    byte[] text = text(after);
    CounterCommands.storeText(call, text, expireAt);
    SetCommands.endEffect(
        stored(call, "incrbyfloat", expireAt, hadExpiry).argument(text), expireAt);
  }

  private long requestedExpiry(Call call) {
    if (options.expiryArgument != 0) {
      return StringOptions.expireAtMillis(call, options.expiryArgument, options.expiry);
    }
    return options.persists ? Database.NO_EXPIRY : Database.KEEP_EXPIRY;
  }

  private long expiryToStore(long entry, long requested) {
    boolean keeps = options.onlyWithoutExpiry && entry != 0 && Entry.hasExpiry(entry);
    return keeps ? Database.KEEP_EXPIRY : requested;
  }

  /**
   * Marks the key as modified, publishes keyspace events, and starts the SET command to propagate.
   * The caller appends the value.
   */
  private static Effects stored(Call call, String event, long expireAt, boolean hadExpiry) {
    call.changed();
    call.keyChanged(1);
    call.notify(KeyspaceEvents.STRING, event, 1);
    if (expireAt == Database.NO_EXPIRY) {
      if (hadExpiry) {
        call.notify(KeyspaceEvents.GENERIC, "persist", 1);
      }
    } else if (expireAt != Database.KEEP_EXPIRY) {
      call.notify(KeyspaceEvents.GENERIC, "expire", 1);
    }
    return SetCommands.beginEffect(call, 1, expireAt);
  }

  private static long integer(Call call, int argument, long defaultValue, CommandError error) {
    return argument == 0 ? defaultValue : call.longArgument(argument, error);
  }

  private static LongDouble real(
      Call call, int argument, LongDouble defaultValue, CommandError error) {
    return argument == 0
        ? defaultValue
        : CounterCommands.real(call.address(argument), call.length(argument), error);
  }

  private static void reply(Call call, long value, long applied) {
    call.reply().array(2);
    call.reply().integer(value);
    call.reply().integer(applied);
  }

  private static void reply(Call call, LongDouble value, LongDouble applied) {
    call.reply().array(2);
    call.reply().doubleText(text(value));
    call.reply().doubleText(text(applied));
  }

  private static byte[] text(LongDouble value) {
    return value.toString().getBytes(StandardCharsets.US_ASCII);
  }
}

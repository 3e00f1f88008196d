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
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import java.nio.charset.StandardCharsets;

/**
 * Counter commands: INCR, DECR, INCRBY, DECRBY, INCRBYFLOAT. INCRBYFLOAT is propagated as its
 * result, because another machine might round differently.
 *
 * <p>Owned by: executor thread.
 */
final class CounterCommands implements CommandGroup {
  private static final byte[] SET = "SET".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] KEEPTTL = "KEEPTTL".getBytes(StandardCharsets.US_ASCII);

  private static final CommandError VALUE_NOT_AN_INTEGER =
      CommandError.ofData(CommandError.NOT_AN_INTEGER.reply());
  private static final CommandError VALUE_NOT_A_FLOAT =
      CommandError.ofData(CommandError.NOT_A_FLOAT.reply());
  private static final CommandError OVERFLOW =
      CommandError.ofData("ERR increment or decrement would overflow");
  private static final CommandError DECREMENT_OVERFLOW =
      new CommandError("ERR decrement would overflow");
  private static final CommandError NOT_FINITE =
      CommandError.ofData("ERR increment would produce NaN or Infinity");

  private final DecimalSum sum = new DecimalSum();

  @Override
  public void declare(CommandTable table) {
    table.add(
        counter("incr", "Increments a key by one.")
            .since("1.0.0")
            .arity(2)
            .arguments(Argument.key("key"))
            .handledBy(call -> add(call, 1)));
    table.add(
        counter("decr", "Decrements a key by one.")
            .since("1.0.0")
            .arity(2)
            .arguments(Argument.key("key"))
            .handledBy(call -> add(call, -1)));
    table.add(
        counter("incrby", "Increments a key by an integer.")
            .since("1.0.0")
            .arity(3)
            .arguments(Argument.key("key"), Argument.of("increment", "integer"))
            .handledBy(call -> add(call, call.longArgument(2))));
    table.add(
        counter("decrby", "Decrements a key by an integer.")
            .since("1.0.0")
            .arity(3)
            .arguments(Argument.key("key"), Argument.of("decrement", "integer"))
            .handledBy(this::decrBy));
    table.add(
        counter("incrbyfloat", "Increments a key by a floating-point number.")
            .since("2.6.0")
            .arity(3)
            .arguments(Argument.key("key"), Argument.of("increment", "double"))
            .handledBy(this::incrByFloat));
  }

  private static Command.Builder counter(String name, String summary) {
    return Command.named(name)
        .group("string")
        .flags(WRITE, DENYOOM, FAST)
        .categories("string")
        .keys(1, 1, 1, "RW", "access", "update")
        .summary(summary)
        .complexity("O(1)");
  }

  private void decrBy(Call call) {
    long decrement = call.longArgument(2);
    if (decrement == Long.MIN_VALUE) {
      throw DECREMENT_OVERFLOW;
    }
    add(call, -decrement);
  }

  private static void add(Call call, long increment) {
    long entry = StringValue.findForWrite(call, 1);
    StringValue.require(entry);
    long before = entry == 0 ? 0 : number(entry);
    long after = before + increment;
    if (((before ^ after) & (increment ^ after)) < 0) {
      throw OVERFLOW;
    }
    storeNumber(call, entry, after, Database.KEEP_EXPIRY);
    call.changed();
    call.keyChanged(1);
    call.notify(KeyspaceEvents.STRING, "incrby", 1);
    call.reply().integer(after);
  }

  /** Stores a number in the first key, whose entry is 0 if it is missing; in place if possible. */
  static void storeNumber(Call call, long entry, long number, long expireAt) {
    if (expireAt == Database.KEEP_EXPIRY && entry != 0 && Entry.isInt(entry)) {
      call.database().changeLong(entry, call.keyHash(1), number);
    } else {
      call.database().setLong(call.address(1), call.length(1), call.keyHash(1), number, expireAt);
    }
  }

  static long number(long entry) {
    if (Entry.isInt(entry)) {
      return Entry.longValue(entry);
    }
    long address = Entry.valueAddress(entry);
    long length = Entry.valueLength(entry);
    if (!Decimal.isLong(address, length)) {
      throw VALUE_NOT_AN_INTEGER;
    }
    return Decimal.parse(address, length);
  }

  private void incrByFloat(Call call) {
    Database database = call.database();
    long hash = call.keyHash(1);
    long entry = database.findForWrite(call.address(1), call.length(1), hash);
    StringValue.require(entry);
    byte[] text =
        beginSum(entry) && sum.add(call.address(2), call.length(2))
            ? sum.text()
            : generalSum(call, entry);
    storeText(call, text, Database.KEEP_EXPIRY);
    call.changed();
    call.keyChanged(1);
    call.notify(KeyspaceEvents.STRING, "incrbyfloat", 1);
    call.reply().bulk(text);
    call.effect(4)
        .argument(SET)
        .argument(call.address(1), call.length(1))
        .argument(text)
        .argument(KEEPTTL);
  }

  private boolean beginSum(long entry) {
    if (entry != 0 && !Entry.isInt(entry)) {
      return sum.set(Entry.valueAddress(entry), Entry.valueLength(entry));
    }
    sum.set(entry == 0 ? 0 : Entry.longValue(entry));
    return true;
  }

  private static byte[] generalSum(Call call, long entry) {
    LongDouble before = entry == 0 ? LongDouble.of(0) : real(entry);
    LongDouble after = before.plus(real(call.address(2), call.length(2), CommandError.NOT_A_FLOAT));
    if (after == null || after.isInfinite()) {
      throw NOT_FINITE;
    }
    return after.toString().getBytes(StandardCharsets.US_ASCII);
  }

  static void storeText(Call call, byte[] text, long expireAt) {
    // Store the result as text even if it is an integer; this is visible in OBJECT ENCODING.
    int encoding = text.length <= Entry.EMBSTR_BYTES ? Entry.EMBSTR : Entry.RAW;
    long changed =
        call.database()
            .put(
                call.address(1),
                call.length(1),
                call.keyHash(1),
                Entry.STRING,
                encoding,
                false,
                text.length,
                expireAt);
    Memory.put(Entry.inlineAddress(changed), text, 0, text.length);
  }

  static LongDouble real(long entry) {
    if (Entry.isInt(entry)) {
      return LongDouble.of(Entry.longValue(entry));
    }
    return real(Entry.valueAddress(entry), Entry.valueLength(entry), VALUE_NOT_A_FLOAT);
  }

  static LongDouble real(long address, long length, CommandError error) {
    if (length >= LongDouble.TEXT_BYTES_MAX) {
      throw error;
    }
    LongDouble value = LongDouble.parse(Memory.bytes(address, (int) length));
    if (value == null) {
      throw error;
    }
    return value;
  }
}

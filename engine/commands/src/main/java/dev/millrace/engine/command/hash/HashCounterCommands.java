package dev.millrace.engine.command.hash;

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
import dev.millrace.engine.command.FieldEvent;
import dev.millrace.engine.command.string.DecimalSum;
import dev.millrace.engine.command.string.LongDouble;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.value.hash.HashType;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * HINCRBY and HINCRBYFLOAT. HINCRBYFLOAT is propagated as its result, because another machine might
 * round differently.
 *
 * <p>Owned by: executor thread.
 */
final class HashCounterCommands implements CommandGroup {
  private static final byte[] HSET = "HSET".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] HPEXPIREAT = "HPEXPIREAT".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] FIELDS = "FIELDS".getBytes(StandardCharsets.US_ASCII);

  private static final CommandError NOT_AN_INTEGER =
      CommandError.ofData("ERR hash value is not an integer");
  private static final CommandError NOT_A_FLOAT =
      CommandError.ofData("ERR hash value is not a float");
  private static final CommandError OVERFLOW =
      CommandError.ofData("ERR increment or decrement would overflow");
  private static final CommandError INFINITE_INCREMENT =
      new CommandError("ERR value is NaN or Infinity");
  private static final CommandError NOT_FINITE =
      CommandError.ofData("ERR increment would produce NaN or Infinity");

  private final HashType hashes;
  private final FieldEvent event = new FieldEvent();
  private final Element value = new Element();
  private final DecimalSum sum = new DecimalSum();

  HashCounterCommands(HashType hashes) {
    this.hashes = hashes;
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        counter("hincrby", "Increments a field by an integer.")
            .since("2.0.0")
            .arguments(
                Argument.key("key"),
                Argument.of("field", "string"),
                Argument.of("increment", "integer"))
            .handledBy(this::add));
    table.add(
        counter("hincrbyfloat", "Increments a field by a floating-point number.")
            .since("2.6.0")
            .arguments(
                Argument.key("key"),
                Argument.of("field", "string"),
                Argument.of("increment", "double"))
            .handledBy(this::addReal));
  }

  private static Command.Builder counter(String name, String summary) {
    return HashCommands.onHash(name, summary)
        .arity(4)
        .flags(WRITE, DENYOOM, FAST)
        .keys(1, 1, 1, "RW", "access", "update")
        .member(2)
        .complexity("O(1)");
  }

  private void add(Call call) {
    long increment = call.longArgument(3);
    Database database = call.database();
    long hash = call.keyHash(1);
    long entry = HashCommands.findForWrite(call, hashes, 2, 2);
    long before = lookUpField(call, entry) ? number() : 0;
    long after = before + increment;
    if (((before ^ after) & (increment ^ after)) < 0) {
      throw OVERFLOW;
    }
    long expireAt = expireAt(call, entry);
    entry = entry != 0 ? entry : hashes.create(database, call.address(1), call.length(1), hash);
    hashes.set(database, entry, hash, call.address(2), call.length(2), after);
    call.changed();
    call.keyChanged(1);
    event.begin(call).add(call, 2).publish(call, "hincrby");
    call.reply().integer(after);
    if (expireAt >= 0) {
      // The field has a TTL, so propagate the result as HSET. HINCRBY is unsafe: if Redis replayed
      // it after the field had expired, Redis would count from 0 and create a field without a TTL.
      propagateSet(call).argument(after);
      propagateExpiry(call, expireAt);
    }
  }

  /** Looks up the field and, if it exists, stores its value in {@link #value}. */
  private boolean lookUpField(Call call, long entry) {
    return entry != 0 && hashes.get(entry, call.address(2), call.length(2), value);
  }

  private long number() {
    if (value.isInteger()) {
      return value.integer();
    }
    if (!Decimal.isLong(value.address(), value.length())) {
      throw NOT_AN_INTEGER;
    }
    return Decimal.parse(value.address(), value.length());
  }

  private void addReal(Call call) {
    if (!sum.set(call.address(3), call.length(3))) {
      // Validate the increment now, because its error takes precedence over WRONGTYPE.
      increment(call);
    }
    Database database = call.database();
    long hash = call.keyHash(1);
    long entry = HashCommands.findForWrite(call, hashes, 2, 2);
    boolean exists = lookUpField(call, entry);
    byte[] text =
        beginSum(exists) && sum.add(call.address(3), call.length(3))
            ? sum.text()
            : generalSum(call, exists);
    long expireAt = expireAt(call, entry);
    entry = entry != 0 ? entry : hashes.create(database, call.address(1), call.length(1), hash);
    hashes.set(database, entry, hash, call.address(2), call.length(2), text);
    call.changed();
    call.keyChanged(1);
    event.begin(call).add(call, 2).publish(call, "hincrbyfloat");
    call.reply().bulk(text);
    propagateSet(call).argument(text);
    if (expireAt >= 0) {
      propagateExpiry(call, expireAt);
    }
  }

  private boolean beginSum(boolean exists) {
    if (exists && !value.isInteger()) {
      return sum.set(value.address(), value.length());
    }
    sum.set(exists ? value.integer() : 0);
    return true;
  }

  private byte[] generalSum(Call call, boolean exists) {
    LongDouble after = (exists ? real() : LongDouble.of(0)).plus(increment(call));
    if (after == null || after.isInfinite()) {
      throw NOT_FINITE;
    }
    return after.toString().getBytes(StandardCharsets.US_ASCII);
  }

  private static LongDouble increment(Call call) {
    LongDouble increment = real(call.address(3), call.length(3));
    if (increment == null) {
      throw CommandError.NOT_A_FLOAT;
    }
    if (increment.isInfinite()) {
      throw INFINITE_INCREMENT;
    }
    return increment;
  }

  private long expireAt(Call call, long entry) {
    return entry != 0 && Entry.hasExpiringFields(entry)
        ? hashes.expireAt(entry, call.address(2), call.length(2))
        : HashType.NO_EXPIRY;
  }

  /** Starts propagating an HSET of the field; the caller adds the value. */
  private static Effects propagateSet(Call call) {
    return call.effect(4)
        .argument(HSET)
        .argument(call.address(1), call.length(1))
        .argument(call.address(2), call.length(2));
  }

  /**
   * Propagates HPEXPIREAT to restore the expiry that the propagated HSET clears. HSETEX KEEPTTL is
   * not used, because Redis 7.4 lacks it.
   */
  private static void propagateExpiry(Call call, long expireAt) {
    call.effect(6)
        .argument(HPEXPIREAT)
        .argument(call.address(1), call.length(1))
        .argument(expireAt)
        .argument(FIELDS)
        .argument(1)
        .argument(call.address(2), call.length(2));
  }

  private LongDouble real() {
    if (value.isInteger()) {
      return LongDouble.of(value.integer());
    }
    LongDouble number = real(value.address(), value.length());
    if (number == null) {
      throw NOT_A_FLOAT;
    }
    return number;
  }

  private static @Nullable LongDouble real(long address, int length) {
    return length >= LongDouble.TEXT_BYTES_MAX
        ? null
        : LongDouble.parse(Memory.bytes(address, length));
  }
}

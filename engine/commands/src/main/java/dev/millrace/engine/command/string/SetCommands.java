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
import dev.millrace.engine.command.KeySpec;
import dev.millrace.engine.command.Overwrites;
import dev.millrace.engine.command.SkippedKeys;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.command.string.StringOptions.Expiry;
import dev.millrace.engine.command.string.ValueComparison.Condition;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.memory.Memory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Commands that set whole values: SET, SETNX, SETEX, PSETEX, GETSET, MSET, MSETNX.
 *
 * <p>A TTL is always propagated as an absolute time, {@code SET key value PXAT milliseconds}.
 * Replicas and recovery apply the command later, so a relative TTL would end too late. A SET with a
 * comparison such as IFEQ is propagated without the comparison, and only if it succeeded.
 *
 * <p>Owned by: executor thread.
 */
final class SetCommands implements CommandGroup {
  private static final byte[] SET = "SET".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] KEEPTTL = "KEEPTTL".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] PXAT = "PXAT".getBytes(StandardCharsets.US_ASCII);

  /** Argument count of {@code SET key value PXAT milliseconds}. */
  private static final int SET_PXAT_ARGC = 5;

  private final StringOptions options = new StringOptions();
  private final ValueComparison comparison;

  SetCommands(ValueComparison comparison) {
    this.comparison = comparison;
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        Command.named("set")
            .group("string")
            .traits(Trait.CONSTANT_TIME)
            .since("1.0.0")
            .arity(-3)
            .flags(WRITE, DENYOOM)
            .categories("string")
            .keys(
                new KeySpec(
                    1,
                    "",
                    0,
                    KeySpec.Find.RANGE,
                    0,
                    1,
                    0,
                    List.of("RW", "access", "update", "variable_flags"),
                    "RW and ACCESS due to the optional `GET` argument"))
            .summary("Sets a key to a string value, overwriting any type.")
            .complexity("O(1)")
            .arguments(
                Argument.key("key"),
                Argument.of("value", "string"),
                condition(table),
                Argument.token("get", "GET").since("6.2.0").optional(),
                Argument.oneOf(
                        "expiration",
                        Argument.of("seconds", "integer").after("EX").since("2.6.12"),
                        Argument.of("milliseconds", "integer").after("PX").since("2.6.12"),
                        Argument.of("unix-time-seconds", "unix-time").after("EXAT").since("6.2.0"),
                        Argument.of("unix-time-milliseconds", "unix-time")
                            .after("PXAT")
                            .since("6.2.0"),
                        Argument.token("keepttl", "KEEPTTL").since("6.0.0"))
                    .optional())
            .handledBy(this::set));
    table.add(
        one("setnx", "Sets a key to a string value unless it exists.", "insert")
            .flags(FAST)
            .since("1.0.0")
            .arity(3)
            .arguments(Argument.key("key"), Argument.of("value", "string"))
            .handledBy(this::setNx));
    table.add(
        one("setex", "Sets a key to a string value with a time to live in seconds.", "update")
            .since("2.0.0")
            .arity(4)
            .arguments(
                Argument.key("key"),
                Argument.of("seconds", "integer"),
                Argument.of("value", "string"))
            .handledBy(call -> setWithExpiry(call, Expiry.EX)));
    table.add(
        one("psetex", "Sets a key to a string value with a time to live in milliseconds.", "update")
            .since("2.6.0")
            .arity(4)
            .arguments(
                Argument.key("key"),
                Argument.of("milliseconds", "integer"),
                Argument.of("value", "string"))
            .handledBy(call -> setWithExpiry(call, Expiry.PX)));
    table.add(
        Command.named("getset")
            .group("string")
            .since("1.0.0")
            .arity(3)
            .flags(WRITE, DENYOOM, FAST)
            .categories("string")
            .keys(1, 1, 1, "RW", "access", "update")
            .summary("Sets a key to a string value and returns the old value.")
            .complexity("O(1)")
            .arguments(Argument.key("key"), Argument.of("value", "string"))
            .handledBy(this::getSet));
    declareMany(table);
  }

  private static Argument condition(CommandTable table) {
    List<Argument> conditions =
        new ArrayList<>(List.of(Argument.token("nx", "NX"), Argument.token("xx", "XX")));
    if (!table.version().isRedis70()) {
      ValueComparison.arguments().forEach(each -> conditions.add(each.since("8.4.0")));
    }
    return Argument.oneOf("condition", conditions.toArray(Argument[]::new))
        .since("2.6.12")
        .optional();
  }

  private void declareMany(CommandTable table) {
    Argument pairs =
        Argument.block("key_value", Argument.key("key"), Argument.of("value", "string")).multiple();
    table.add(
        Command.named("mset")
            .group("string")
            .since("1.0.1")
            .arity(-3)
            .flags(WRITE, DENYOOM)
            .categories("string")
            .keys(1, -1, 2, "OW", "update")
            .tips("request_policy:multi_shard", "response_policy:all_succeeded")
            .summary("Sets several keys to string values atomically.")
            .complexity("O(N) in the number of keys.")
            .arguments(pairs)
            .handledBy(this::mSet));
    table.add(
        Command.named("msetnx")
            .group("string")
            .since("1.0.1")
            .arity(-3)
            .flags(WRITE, DENYOOM)
            .categories("string")
            .keys(1, -1, 2, "OW", "insert")
            .tips("request_policy:multi_shard", "response_policy:agg_min")
            .summary("Sets several keys to string values atomically, unless any of them exists.")
            .complexity("O(N) in the number of keys.")
            .arguments(pairs)
            .handledBy(this::mSetNx));
  }

  private static Command.Builder one(String name, String summary, String keyFlag) {
    return Command.named(name)
        .group("string")
        .flags(WRITE, DENYOOM)
        .categories("string")
        .keys(1, 1, 1, "OW", keyFlag)
        .summary(summary)
        .complexity("O(1)");
  }

  private void set(Call call) {
    if (call.argc() == 3) {
      store(call, 1, 2, Database.NO_EXPIRY);
      call.changed();
      call.reply().ok();
      return;
    }
    options.readSet(call);
    boolean expires = options.expiry != Expiry.NONE;
    long expireAt = options.expiryToStore(call);
    if (!mayStore(call)) {
      return;
    }
    if (expires && !call.repliesAsRedis70() && isPast(call, expireAt)) {
      ComparingCommands.delete(call);
      call.keyspace().statistics().keyExpiredOnArrival();
      if (!options.wantsOld) {
        call.reply().ok();
      }
      return;
    }
    store(call, 1, 2, expireAt);
    call.changed();
    if (expires) {
      call.notify(KeyspaceEvents.GENERIC, "expire", 1);
    }
    if (!options.wantsOld) {
      call.reply().ok();
    }
    if (expires || options.comparison != Condition.NONE) {
      if (!isInPropagatedForm(call)) {
        propagate(call, 1, 2, expireAt);
      }
    } else if (options.wantsOld) {
      propagateWithoutGet(call);
    }
  }

  /** Whether the command already has the form that {@link #propagate} would produce. */
  private boolean isInPropagatedForm(Call call) {
    return options.expiry == Expiry.PXAT
        && call.argc() == SET_PXAT_ARGC
        && Memory.equalAscii(call.address(3), call.length(3), PXAT);
  }

  /**
   * Returns whether SET's conditions (NX, XX, IFEQ and so on) allow the write. With the GET option,
   * this method also replies with the old value. Without GET, it replies with null if a condition
   * fails.
   */
  private boolean mayStore(Call call) {
    boolean compares = options.comparison != Condition.NONE;
    long entry;
    if (options.wantsOld) {
      entry = call.database().find(call.address(1), call.length(1), call.keyHash(1));
      StringValue.require(entry);
    } else if (compares || options.onlyIfAbsent || options.onlyIfPresent) {
      entry = StringValue.findForWrite(call, 1);
    } else {
      return true;
    }
    if (compares) {
      StringValue.require(entry);
    }
    boolean holds =
        (entry != 0 ? !options.onlyIfAbsent : !options.onlyIfPresent)
            && (!compares
                || comparison.holds(options.comparison, entry, call, options.comparedArgument));
    // Reply only now, because an invalid digest would add an error as a second reply.
    if (options.wantsOld) {
      StringValue.reply(call, entry);
    }
    if (holds) {
      return true;
    }
    if (entry == 0 && options.onlyIfPresent) {
      SkippedKeys.refuseMissing(call);
    }
    if (!options.wantsOld) {
      call.reply().nullBulk();
    }
    return false;
  }

  private void setNx(Call call) {
    if (exists(call, 1)) {
      call.reply().integer(0);
      return;
    }
    store(call, 1, 2, Database.NO_EXPIRY);
    call.changed();
    call.reply().integer(1);
  }

  private void setWithExpiry(Call call, Expiry expiry) {
    long expireAt = StringOptions.expireAtMillis(call, 2, expiry);
    store(call, 1, 3, expireAt);
    call.changed();
    call.notify(KeyspaceEvents.GENERIC, "expire", 1);
    call.reply().ok();
    propagate(call, 1, 3, expireAt);
  }

  private void getSet(Call call) {
    long entry = call.database().find(call.address(1), call.length(1), call.keyHash(1));
    StringValue.require(entry);
    StringValue.reply(call, entry);
    store(call, 1, 2, Database.NO_EXPIRY);
    call.changed();
    call.effect(3)
        .argument(SET)
        .argument(call.address(1), call.length(1))
        .argument(call.address(2), call.length(2));
  }

  private void mSet(Call call) {
    requirePairs(call);
    storePairs(call);
    call.reply().ok();
  }

  private void mSetNx(Call call) {
    requirePairs(call);
    for (int i = 1; i < call.argc(); i += 2) {
      if (exists(call, i)) {
        call.reply().integer(0);
        return;
      }
    }
    storePairs(call);
    call.reply().integer(1);
  }

  private static void requirePairs(Call call) {
    if ((call.argc() & 1) == 0) {
      throw new CommandError(
          "ERR wrong number of arguments for '" + call.command().fullName() + "' command");
    }
  }

  private static void storePairs(Call call) {
    for (int i = 1; i < call.argc(); i += 2) {
      store(call, i, i + 1, Database.NO_EXPIRY);
    }
    call.changed(call.argc() / 2);
  }

  private static boolean exists(Call call, int key) {
    return StringValue.findForWrite(call, key) != 0;
  }

  /** Whether the new expiry time is in the past. A replica leaves that decision to its master. */
  static boolean isPast(Call call, long expireAt) {
    return expireAt != Database.NO_EXPIRY
        && expireAt != Database.KEEP_EXPIRY
        && expireAt <= call.nowMillis()
        && !call.client().isMasterOrInternal()
        // A replicated script runs its commands through a client of its own.
        && call.keyspace().expiryMode() != ExpiryMode.IGNORE;
  }

  private static void store(Call call, int key, int value, long expireAt) {
    storeSilently(call, key, value, expireAt);
    call.notify(KeyspaceEvents.STRING, "set", key);
  }

  /** Stores a value without publishing the {@code set} keyspace event; the caller publishes it. */
  static void storeSilently(Call call, int key, int value, long expireAt) {
    int replaced = Overwrites.before(call, key);
    call.database()
        .setString(
            call.address(key),
            call.length(key),
            call.keyHash(key),
            call.address(value),
            call.length(value),
            expireAt);
    call.keyChanged(key);
    Overwrites.after(call, key, replaced);
  }

  /** Propagates a stored value as a SET without conditions. */
  static void propagate(Call call, int key, int value, long expireAt) {
    endEffect(
        beginEffect(call, key, expireAt).argument(call.address(value), call.length(value)),
        expireAt);
  }

  /**
   * Starts the SET command to propagate. The caller appends the value and calls {@link #endEffect}.
   */
  static Effects beginEffect(Call call, int key, long expireAt) {
    int argc =
        expireAt == Database.NO_EXPIRY ? 3 : expireAt == Database.KEEP_EXPIRY ? 4 : SET_PXAT_ARGC;
    return call.effect(argc).argument(SET).argument(call.address(key), call.length(key));
  }

  static void endEffect(Effects effect, long expireAt) {
    if (expireAt == Database.KEEP_EXPIRY) {
      effect.argument(KEEPTTL);
    } else if (expireAt != Database.NO_EXPIRY) {
      effect.argument(PXAT).argument(expireAt);
    }
  }

  /** Propagates SET without the GET option, which only affects the reply. */
  private static void propagateWithoutGet(Call call) {
    int argc = 0;
    for (int i = 0; i < call.argc(); i++) {
      argc += isGetOption(call, i) ? 0 : 1;
    }
    Effects effect = call.effect(argc);
    for (int i = 0; i < call.argc(); i++) {
      if (!isGetOption(call, i)) {
        effect.argument(call.address(i), call.length(i));
      }
    }
  }

  private static boolean isGetOption(Call call, int argument) {
    return argument >= 3 && StringOptions.isGet(call, argument);
  }
}

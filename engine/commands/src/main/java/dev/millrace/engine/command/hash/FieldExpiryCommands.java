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
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.value.hash.HashType;
import java.nio.charset.StandardCharsets;

/**
 * The Redis 7.4 commands that set or clear field expiry: HEXPIRE, HPEXPIRE, HEXPIREAT, HPEXPIREAT,
 * HPERSIST.
 *
 * <p>Only the changed fields are propagated, as an absolute HPEXPIREAT, or as HDEL if the time is
 * in the past.
 *
 * <p>Owned by: executor thread.
 */
final class FieldExpiryCommands implements CommandGroup {
  private static final byte[] HDEL = "HDEL".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] HPEXPIREAT = "HPEXPIREAT".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] HPERSIST = "HPERSIST".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] FIELDS = "FIELDS".getBytes(StandardCharsets.US_ASCII);

  /** The maximum field expiry time, as in Redis: 46 bits of milliseconds. */
  private static final long MAX_EXPIRY_MILLIS = (1L << 46) - 1;

  /**
   * A far-future expiry time. Millrace propagates HPERSIST as two commands: HPEXPIREAT with this
   * time, and then HPERSIST.
   *
   * <p>HPERSIST alone is unsafe, because Redis may replay it (from a master or an AOF) after the
   * field has expired. Redis ignores HPERSIST on an expired field, so the field would be lost.
   * Redis does accept HPEXPIREAT on such a field.
   */
  static final long BEFORE_PERSIST_MILLIS = MAX_EXPIRY_MILLIS;

  private static final int NO_FIELD = -2;
  private static final int NOT_SET = 0;
  private static final int SET = 1;
  private static final int DELETED = 2;

  private static final CommandError NEGATIVE =
      new CommandError("ERR invalid expire time, must be >= 0");

  private final HashType hashes;
  private final FieldEvent event = new FieldEvent();
  private final ExpiryOptions options = new ExpiryOptions();

  /** The per-field results of the current command. */
  private byte[] outcomes = new byte[16];

  FieldExpiryCommands(HashType hashes) {
    this.hashes = hashes;
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        expiring("hexpire", "Sets the time to live of fields in seconds.", "seconds", "integer")
            .handledBy(call -> expire(call, 1000, true)));
    table.add(
        expiring(
                "hpexpire",
                "Sets the time to live of fields in milliseconds.",
                "milliseconds",
                "integer")
            .handledBy(call -> expire(call, 1, true)));
    table.add(
        expiring(
                "hexpireat",
                "Sets the expiry of fields as a Unix time in seconds.",
                "unix-time-seconds",
                "unix-time")
            .handledBy(call -> expire(call, 1000, false)));
    table.add(
        expiring(
                "hpexpireat",
                "Sets the expiry of fields as a Unix time in milliseconds.",
                "unix-time-milliseconds",
                "unix-time")
            .handledBy(call -> expire(call, 1, false)));
    table.add(
        HashCommands.onHash("hpersist", "Removes the expiry of fields.")
            .since("7.4.0")
            .arity(-5)
            .flags(WRITE, FAST)
            .keys(1, 1, 1, "RW", "update")
            .complexity("O(N) in the number of fields named.")
            .arguments(Argument.key("key"), NamedFields.argument())
            .handledBy(this::persist));
  }

  private static Command.Builder expiring(
      String name, String summary, String time, String timeType) {
    return HashCommands.onHash(name, summary)
        .since("7.4.0")
        .arity(-6)
        .flags(WRITE, DENYOOM, FAST)
        .keys(1, 1, 1, "RW", "update")
        .complexity("O(N) in the number of fields named.")
        .arguments(
            Argument.key("key"),
            Argument.of(time, timeType),
            Argument.oneOf(
                    "condition",
                    Argument.token("nx", "NX"),
                    Argument.token("xx", "XX"),
                    Argument.token("gt", "GT"),
                    Argument.token("lt", "LT"))
                .optional(),
            NamedFields.argument());
  }

  private void expire(Call call, int unit, boolean relative) {
    long entry = HashCommands.findForWrite(call);
    long at = expiryMillis(call, 2, unit, relative);
    options.parse(call);
    int first = options.first;
    if (entry == 0) {
      NamedFields.replyEach(call, first, options.end, NO_FIELD);
      return;
    }
    Database database = call.database();
    long hash = call.keyHash(1);
    boolean past = call.keyspace().expiresImmediately(at);
    int count = options.end - first;
    outcomes = outcomes.length < count ? new byte[count] : outcomes;
    int done = 0;
    event.begin(call);
    for (int i = 0; i < count; i++) {
      long field = call.address(first + i);
      int length = call.length(first + i);
      long before = hashes.expireAt(entry, field, length);
      int outcome = NOT_SET;
      if (before == HashType.NO_FIELD) {
        outcome = NO_FIELD;
      } else if (options.allows(before, at)) {
        outcome = past ? DELETED : SET;
        entry =
            past
                ? hashes.remove(database, entry, hash, field, length)
                : hashes.expire(database, entry, hash, field, length, at);
        done++;
        event.add(field, length);
      }
      outcomes[i] = (byte) outcome;
    }
    boolean emptied = hashes.length(entry) == 0;
    if (emptied) {
      database.delete(entry, hash);
    }
    if (done > 0) {
      call.changed(done);
      if (past) {
        call.keyspace().statistics().fieldsExpiredOnArrival(done);
      }
      propagate(call, first, count, done, past, at);
      call.keyChanged(1);
      event.publish(call, past ? "hdel" : "hexpire");
      if (emptied) {
        call.notify(KeyspaceEvents.GENERIC, "del", 1);
      }
    }
    call.reply().array(count);
    for (int i = 0; i < count; i++) {
      call.reply().integer(outcomes[i]);
    }
  }

  /** Parses an expiry argument as Unix milliseconds. */
  static long expiryMillis(Call call, int argument, int unit, boolean relative) {
    long given = call.longArgument(argument);
    if (given < 0) {
      throw NEGATIVE;
    }
    long base = relative ? call.nowMillis() : 0;
    if (given > MAX_EXPIRY_MILLIS / unit || given * unit > MAX_EXPIRY_MILLIS - base) {
      if (call.client().isMasterOrInternal()) {
        // A Valkey master may send times beyond our maximum (the year 4199), so clamp them.
        return MAX_EXPIRY_MILLIS;
      }
      throw new CommandError("ERR invalid expire time in '" + call.command().name() + "' command");
    }
    return base + given * unit;
  }

  private void propagate(Call call, int first, int count, int done, boolean past, long at) {
    Effects effect = call.effect(past ? 2 + done : 5 + done);
    effect.argument(past ? HDEL : HPEXPIREAT).argument(call.address(1), call.length(1));
    if (!past) {
      effect.argument(at).argument(FIELDS).argument(done);
    }
    addChangedFields(effect, call, first, count);
  }

  private void addChangedFields(Effects effect, Call call, int first, int count) {
    for (int i = 0; i < count; i++) {
      if (outcomes[i] == SET || outcomes[i] == DELETED) {
        effect.argument(call.address(first + i), call.length(first + i));
      }
    }
  }

  private void persist(Call call) {
    // WRONGTYPE takes precedence over argument errors.
    long entry = HashCommands.findForWrite(call);
    int first = NamedFields.first(call, 2, NamedFields.COUNT_NOT_POSITIVE);
    if (entry == 0) {
      NamedFields.replyEach(call, first, NO_FIELD);
      return;
    }
    Database database = call.database();
    long hash = call.keyHash(1);
    int count = call.argc() - first;
    outcomes = outcomes.length < count ? new byte[count] : outcomes;
    int done = 0;
    event.begin(call);
    call.reply().array(count);
    for (int i = first; i < call.argc(); i++) {
      long before = hashes.expireAt(entry, call.address(i), call.length(i));
      if (before >= 0) {
        entry =
            hashes.expire(
                database, entry, hash, call.address(i), call.length(i), HashType.NO_EXPIRY);
        done++;
        event.add(call, i);
      }
      outcomes[i - first] = (byte) (before >= 0 ? SET : NOT_SET);
      call.reply().integer(before >= 0 ? 1 : before);
    }
    if (done > 0) {
      call.changed(done);
      propagate(call, first, count, done, false, BEFORE_PERSIST_MILLIS);
      Effects effect = call.effect(4 + done).argument(HPERSIST);
      effect.argument(call.address(1), call.length(1)).argument(FIELDS).argument(done);
      addChangedFields(effect, call, first, count);
      call.keyChanged(1);
      event.publish(call, "hpersist");
    }
  }
}

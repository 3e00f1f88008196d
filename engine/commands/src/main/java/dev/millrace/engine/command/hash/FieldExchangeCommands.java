package dev.millrace.engine.command.hash;

import static dev.millrace.engine.command.CommandFlag.DENYOOM;
import static dev.millrace.engine.command.CommandFlag.FAST;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.Elements;
import dev.millrace.engine.command.FieldEvent;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.value.hash.HashType;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;

/**
 * The Redis 8.0 commands HGETDEL, HGETEX and HSETEX. They read or set fields, and also delete those
 * fields or change their expiry.
 *
 * <p>They are propagated as commands that Redis 7.4 supports: HDEL, HPEXPIREAT, HPERSIST and HSET.
 * HSET clears the expiry, so it is followed by HPEXPIREAT.
 *
 * <p>Owned by: executor thread.
 */
final class FieldExchangeCommands implements CommandGroup {
  private static final byte[] HDEL = bytes("HDEL");
  private static final byte[] HSET = bytes("HSET");
  private static final byte[] HPERSIST = bytes("HPERSIST");
  private static final byte[] HPEXPIREAT = bytes("HPEXPIREAT");
  private static final byte[] FIELDS = bytes("FIELDS");

  private final HashType hashes;
  private final FieldEvent event = new FieldEvent();
  private final FieldOptions reading = FieldOptions.ofReading();
  private final FieldOptions writing = FieldOptions.ofWriting();
  private final Element value = new Element();

  /** Argument indexes of the fields that the current command has changed. */
  private int[] changedFields = new int[16];

  private int changedCount;

  /** Index after the current command's last field or value. */
  private int end;

  FieldExchangeCommands(HashType hashes) {
    this.hashes = hashes;
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        writing("hgetdel", "Returns the values of fields and removes them.", -5, WRITE, FAST)
            .keys(1, 1, 1, "RW", "access", "delete")
            .arguments(Argument.key("key"), NamedFields.argument())
            .handledBy(this::getAndDelete));
    table.add(
        writing("hgetex", "Returns the values of fields and sets their expiry.", -5, WRITE, FAST)
            .keys(1, 1, 1, "RW", "access", "update")
            .arguments(Argument.key("key"), expiry("persist"), NamedFields.argument())
            .handledBy(this::getAndExpire));
    table.add(
        writing("hsetex", "Sets fields with their expiry.", -6, WRITE, DENYOOM, FAST)
            .keys(1, 1, 1, "RW", "update")
            .arguments(Argument.key("key"))
            .arguments(
                table.laterArguments(
                    Argument.oneOf(
                            "key-condition", Argument.token("nx", "NX"), Argument.token("xx", "XX"))
                        .since("9.1.0")
                        .optional()))
            .arguments(
                Argument.oneOf(
                        "condition", Argument.token("fnx", "FNX"), Argument.token("fxx", "FXX"))
                    .optional(),
                expiry("keepttl"),
                Argument.block(
                        "fields",
                        Argument.of("numfields", "integer"),
                        Argument.block(
                                "data",
                                Argument.of("field", "string"),
                                Argument.of("value", "string"))
                            .multiple())
                    .after("FIELDS"))
            .handledBy(this::set));
  }

  private static Command.Builder writing(
      String name, String summary, int arity, CommandFlag... flags) {
    return HashCommands.onHash(name, summary)
        .since("8.0.0")
        .arity(arity)
        .flags(flags)
        .complexity("O(N) in the number of fields named.");
  }

  private static Argument expiry(String word) {
    return Argument.oneOf(
            "expiration",
            Argument.of("seconds", "integer").after("EX"),
            Argument.of("milliseconds", "integer").after("PX"),
            Argument.of("unix-time-seconds", "unix-time").after("EXAT"),
            Argument.of("unix-time-milliseconds", "unix-time").after("PXAT"),
            Argument.token(word, word.toUpperCase(Locale.ROOT)))
        .optional();
  }

  private void getAndDelete(Call call) {
    // WRONGTYPE takes precedence over argument errors.
    long _ = HashCommands.findForWrite(call);
    int first = NamedFields.first(call, 2, NamedFields.COUNT_NOT_POSITIVE);
    end = call.argc();
    replyAndRemove(call, HashCommands.findForWrite(call, hashes, first, 1), first);
  }

  private void replyAndRemove(Call call, long entry, int first) {
    if (entry != 0 && !call.repliesAsRedis70()) {
      // If a field is named twice, the second occurrence returns null.
      call.reply().array(end - first);
      remove(call, entry, first, 1, true);
      return;
    }
    replyValues(call, entry, first);
    if (entry != 0) {
      remove(call, entry, first, 1);
    }
  }

  private void getAndExpire(Call call) {
    if (!call.repliesAsRedis70()) {
      // WRONGTYPE takes precedence over argument errors.
      long _ = HashCommands.findForWrite(call);
    }
    reading.parse(call);
    end = reading.end;
    int first = reading.first;
    long entry = HashCommands.findForWrite(call, hashes, first, end, 1);
    long at = reading.expiry;
    if (at >= 0 && call.keyspace().expiresImmediately(at)) {
      replyAndRemove(call, entry, first);
      call.keyspace().statistics().fieldsExpiredOnArrival(entry == 0 ? 0 : changedCount);
      return;
    }
    replyValues(call, entry, first);
    if (entry == 0 || at == FieldOptions.NOT_GIVEN) {
      return;
    }
    boolean persist = at == FieldOptions.KEEP_OR_PERSIST;
    begin(first);
    for (int i = first; i < end; i++) {
      long before = hashes.expireAt(entry, call.address(i), call.length(i));
      if (persist ? before >= 0 : before != HashType.NO_FIELD) {
        entry = expire(call, entry, i, persist ? HashType.NO_EXPIRY : at);
        changedFields[changedCount++] = i;
      }
    }
    if (changedCount > 0) {
      call.changed(changedCount);
      if (persist) {
        propagateExpiry(call, FieldExpiryCommands.BEFORE_PERSIST_MILLIS);
        fields(
            beginEffect(call, 4 + changedCount, HPERSIST).argument(FIELDS).argument(changedCount),
            call);
      } else {
        propagateExpiry(call, at);
      }
      call.keyChanged(1);
      eventForChangedFields(call).publish(call, persist ? "hpersist" : "hexpire");
    }
  }

  private void set(Call call) {
    writing.parse(call);
    end = writing.end;
    int first = writing.first;
    long entry = HashCommands.findForWrite(call, hashes, first, end, 2);
    if (!isMet(call, entry, first)) {
      call.reply().integer(0);
      return;
    }
    call.reply().integer(1);
    long at = writing.expiry;
    if (at >= 0 && call.keyspace().expiresImmediately(at)) {
      setExpired(call, entry, first);
      call.keyspace().statistics().fieldsExpiredOnArrival((end - first) / 2);
      return;
    }
    long hash = call.keyHash(1);
    if (entry == 0) {
      entry = hashes.create(call.database(), call.address(1), call.length(1), hash);
    }
    Effects effect = beginEffect(call, 2 + end - first, HSET);
    for (int i = first; i < end; i++) {
      effect.argument(call.address(i), call.length(i));
    }
    begin(first);
    for (int i = first; i < end; i += 2) {
      long before = hashes.expireAt(entry, call.address(i), call.length(i));
      entry =
          hashes.set(
              call.database(),
              entry,
              hash,
              call.address(i),
              call.length(i),
              call.address(i + 1),
              call.length(i + 1));
      if (at >= 0) {
        entry = expire(call, entry, i, at);
        changedFields[changedCount++] = i;
      } else if (at == FieldOptions.KEEP_OR_PERSIST && before >= 0) {
        entry = expire(call, entry, i, before);
        changedCount = 1;
        changedFields[0] = i;
        propagateExpiry(call, before);
      }
    }
    if (at >= 0) {
      propagateExpiry(call, at);
    }
    call.changed((end - first) / 2);
    call.keyChanged(1);
    event.begin(call).addPairs(call, first, end).publish(call, "hset");
    if (at >= 0) {
      event.publish(call, "hexpire");
    }
  }

  /**
   * Handles HSETEX with an expiry in the past: removes the old fields and stores nothing. Publishes
   * both the hset and the hdel event.
   */
  private void setExpired(Call call, long entry, int first) {
    boolean publishes = !call.repliesAsRedis70();
    if (publishes) {
      if (entry == 0) {
        call.notify(KeyspaceEvents.NEW, "new", 1);
      }
      event.begin(call).addPairs(call, first, end).publish(call, "hset");
    }
    changedCount = 0;
    if (entry != 0) {
      remove(call, entry, first, 2);
    }
    if (publishes && changedCount == 0) {
      event.publish(call, "hdel");
      if (entry == 0) {
        call.notify(KeyspaceEvents.GENERIC, "del", 1);
      }
    }
  }

  /**
   * Checks the conditions: all fields exist (FXX) or none does (FNX); the key exists (XX) or does
   * not (NX).
   */
  private boolean isMet(Call call, long entry, int first) {
    if (writing.keyCondition.equals(entry == 0 ? "xx" : "nx")) {
      return false;
    }
    if (writing.condition.isEmpty()) {
      return true;
    }
    boolean wanted = writing.condition.equals("fxx");
    for (int i = first; i < end; i += 2) {
      boolean exists = entry != 0 && hashes.contains(entry, call.address(i), call.length(i));
      if (exists != wanted) {
        return false;
      }
    }
    return true;
  }

  private void replyValues(Call call, long entry, int first) {
    call.reply().array(end - first);
    for (int i = first; i < end; i++) {
      replyValue(call, entry, i);
    }
  }

  private void replyValue(Call call, long entry, int field) {
    if (entry != 0 && hashes.get(entry, call.address(field), call.length(field), value)) {
      Elements.reply(call.reply(), value);
    } else {
      call.reply().nullBulk();
    }
  }

  private void begin(int first) {
    changedCount = 0;
    if (changedFields.length < end - first) {
      changedFields = Arrays.copyOf(changedFields, end - first);
    }
  }

  private long expire(Call call, long entry, int field, long at) {
    return hashes.expire(
        call.database(), entry, call.keyHash(1), call.address(field), call.length(field), at);
  }

  /**
   * Removes the fields at every {@code step}th argument from {@code first}, and deletes the hash if
   * it becomes empty.
   */
  private void remove(Call call, long entry, int first, int step) {
    remove(call, entry, first, step, false);
  }

  private void remove(Call call, long entry, int first, int step, boolean repliesValues) {
    long hash = call.keyHash(1);
    begin(first);
    boolean emptied = false;
    for (int i = first; i < end; i += step) {
      if (repliesValues) {
        replyValue(call, emptied ? 0 : entry, i);
      }
      if (emptied) {
        continue;
      }
      entry = hashes.remove(call.database(), entry, hash, call.address(i), call.length(i));
      if (hashes.changed()) {
        changedFields[changedCount++] = i;
      }
      emptied = hashes.length(entry) == 0;
    }
    if (emptied) {
      call.database().delete(entry, hash);
    }
    if (changedCount > 0) {
      call.changed(changedCount);
      fields(beginEffect(call, 2 + changedCount, HDEL), call);
      call.keyChanged(1);
      // An HSETEX (step == 2) with an expiry in the past has just published hset for all its
      // fields, so publish hdel for all of them too. Other commands list only the fields that they
      // deleted.
      (step == 2 ? event.begin(call).addPairs(call, first, end) : eventForChangedFields(call))
          .publish(call, "hdel");
      if (emptied) {
        call.notify(KeyspaceEvents.GENERIC, "del", 1);
      }
    }
  }

  private FieldEvent eventForChangedFields(Call call) {
    event.begin(call);
    for (int i = 0; i < changedCount; i++) {
      event.add(call, changedFields[i]);
    }
    return event;
  }

  private void propagateExpiry(Call call, long at) {
    fields(
        beginEffect(call, 5 + changedCount, HPEXPIREAT)
            .argument(at)
            .argument(FIELDS)
            .argument(changedCount),
        call);
  }

  private static Effects beginEffect(Call call, int argc, byte[] command) {
    return call.effect(argc).argument(command).argument(call.address(1), call.length(1));
  }

  private void fields(Effects effect, Call call) {
    for (int i = 0; i < changedCount; i++) {
      effect.argument(call.address(changedFields[i]), call.length(changedFields[i]));
    }
  }
}

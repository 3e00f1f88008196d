package dev.millrace.engine.command.generic;

import static dev.millrace.engine.command.CommandFlag.DENYOOM;
import static dev.millrace.engine.command.CommandFlag.READONLY;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.command.LaterTypeGuard;
import dev.millrace.engine.command.Overwrites;
import dev.millrace.engine.command.SkippedKeys;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.keyspace.KeyListener;
import dev.millrace.engine.keyspace.SkippedData;
import dev.millrace.engine.keyspace.UserData;
import dev.millrace.engine.snapshot.AbsentType;
import dev.millrace.engine.snapshot.DumpPayload;
import dev.millrace.engine.snapshot.RdbFormat;
import dev.millrace.engine.snapshot.StoredTypes;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueLoader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * DUMP and RESTORE. RESTORE is rewritten in two ways before it is propagated. A TTL becomes an
 * absolute expiry time (ABSTTL). A payload in a newer RDB format is converted to the format of
 * Redis 7.0, which for a hash with expiring fields takes {@link RestoredFields}.
 *
 * <p>Owned by: executor thread.
 */
final class DumpCommands implements CommandGroup {
  private static final Logger LOG = LoggerFactory.getLogger(DumpCommands.class);

  private static final byte[] REPLACE = "replace".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] ABSTTL = "absttl".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] IDLETIME = "idletime".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] FREQ = "freq".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] DEL = "DEL".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] ABSTTL_EFFECT = "ABSTTL".getBytes(StandardCharsets.US_ASCII);

  private static final CommandError BUSY =
      CommandError.ofData("BUSYKEY Target key name already exists.");
  private static final CommandError BAD_TTL =
      new CommandError("ERR Invalid TTL value, must be >= 0");
  private static final CommandError BAD_IDLETIME =
      new CommandError("ERR Invalid IDLETIME value, must be >= 0");
  private static final CommandError BAD_FREQ =
      new CommandError("ERR Invalid FREQ value, must be >= 0 and <= 255");
  private static final CommandError BAD_CHECKSUM =
      new CommandError("ERR DUMP payload version or checksum are wrong");
  private static final CommandError BAD_FORMAT = new CommandError("ERR Bad data format");

  private static final CommandError TOO_LARGE =
      new CommandError("ERR The value is too large for DUMP");

  private static final int FREQ_MAX = 255;
  private static final int KEY_SHOWN_BYTES = 64;
  private static final long NOT_GIVEN = -1;

  private final DumpPayload payload;
  private final BooleanSupplier compresses;

  private @Nullable StoredTypes types;
  private boolean replaces;
  private boolean absolute;
  private long idleSeconds;
  private long frequency;

  DumpCommands(DumpPayload payload, BooleanSupplier compresses) {
    this.payload = payload;
    this.compresses = compresses;
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        Command.named("dump")
            .group("generic")
            .since("2.6.0")
            .arity(2)
            .flags(READONLY)
            .categories("keyspace")
            .keys(1, 1, 1, "RO", "access")
            .tips("nondeterministic_output")
            .summary("Serializes a value for RESTORE.")
            .complexity("O(N) in the size of the value.")
            .arguments(Argument.key("key"))
            .handledBy(this::dump));
    table.add(restore("restore").group("generic").since("2.6.0"));
    // MIGRATE uses this variant between cluster nodes.
    table.add(restore("restore-asking").group("server").since("3.0.0").flags(CommandFlag.ASKING));
  }

  private Command.Builder restore(String name) {
    return Command.named(name)
        .arity(-4)
        .flags(WRITE, DENYOOM)
        .traits(Trait.OPTION_IN_ARGUMENT)
        .categories("keyspace", "dangerous")
        .keys(1, 1, 1, "OW", "update")
        .summary("Creates a key from a value serialized by DUMP.")
        .complexity("O(N) in the size of the value.")
        .arguments(
            Argument.key("key"),
            Argument.of("ttl", "integer"),
            Argument.of("serialized-value", "string"),
            Argument.token("replace", "REPLACE").since("3.0.0").optional(),
            Argument.token("absttl", "ABSTTL").since("5.0.0").optional(),
            Argument.of("seconds", "integer").after("IDLETIME").since("5.0.0").optional(),
            Argument.of("frequency", "integer").after("FREQ").since("5.0.0").optional())
        .handledBy(this::restore);
  }

  private void dump(Call call) {
    long entry = call.database().find(call.address(1), call.length(1), call.keyHash(1));
    if (entry == 0) {
      call.reply().nullBulk();
      return;
    }
    try {
      if (!payload.encodeUnlinked(entry, types(call), compresses.getAsBoolean())) {
        throw TOO_LARGE;
      }
      call.reply().bulkMoved(payload.address(), payload.length());
    } finally {
      payload.done();
    }
  }

  private void restore(Call call) {
    try {
      restoreKey(call);
    } finally {
      payload.done();
    }
  }

  private void restoreKey(Call call) {
    readOptions(call);
    Database database = call.database();
    long hash = call.keyHash(1);
    long old = database.findForWrite(call.address(1), call.length(1), hash);
    if (old != 0 && !replaces) {
      throw BUSY;
    }
    long expireAt = expireAt(call);
    decode(call);
    if (expireAt != Database.NO_EXPIRY
        && expireAt <= call.nowMillis()
        && call.keyspace().expiryMode() == ExpiryMode.DELETE) {
      if (old != 0) {
        database.delete(old, hash);
        call.changed();
        call.keyChanged(1);
        call.notify(KeyspaceEvents.GENERIC, "del", 1);
        call.effect(2).argument(DEL).argument(call.address(1), call.length(1));
      }
      if (!call.repliesAsRedis70()) {
        call.keyspace().statistics().keyExpiredOnArrival();
      }
      call.reply().ok();
      return;
    }
    int before = Overwrites.before(call, 1);
    long entry;
    // Loading sets the old value aside and may fail, which subscribers must not see.
    KeyListener onAdded = call.keyspace().onAdded((_, _, _) -> {});
    try {
      entry = replace(call, database, old, hash, expireAt);
    } finally {
      call.keyspace().onAdded(onAdded);
    }
    if (entry == 0) {
      call.reply().ok();
      return;
    }
    if (idleSeconds != NOT_GIVEN) {
      call.keyspace().inspection().setIdleSeconds(entry, idleSeconds);
    } else if (frequency != NOT_GIVEN) {
      call.keyspace().inspection().setFrequency(entry, (int) frequency);
    }
    call.changed();
    call.keyChanged(1);
    call.notify(KeyspaceEvents.NEW, "new", 1);
    call.notify(KeyspaceEvents.GENERIC, "restore", 1);
    Overwrites.after(call, 1, before);
    call.reply().ok();
    if (Entry.hasExpiringFields(entry)
        && !call.isReplayed()
        && RestoredFields.encodePlain(call, entry, payload, compresses.getAsBoolean())) {
      propagate(call, expireAt, true);
      RestoredFields.propagateExpiries(call, entry);
      return;
    }
    boolean rewritten = downgradePayload(call, entry);
    if (rewritten || (expireAt != Database.NO_EXPIRY && !absolute)) {
      propagate(call, expireAt, rewritten);
    }
  }

  /**
   * Converts a RESTORE payload to the RDB format of Redis 7.0 before it is propagated, because a
   * replica might reject a newer format.
   *
   * @return whether {@link #payload} now holds the converted value
   */
  private boolean downgradePayload(Call call, long entry) {
    return payload.needsReencoding()
        && !call.client().isMasterOrInternal()
        && payload.encode(entry, types(call), compresses.getAsBoolean());
  }

  private void readOptions(Call call) {
    replaces = false;
    absolute = false;
    idleSeconds = NOT_GIVEN;
    frequency = NOT_GIVEN;
    for (int i = 4; i < call.argc(); i++) {
      boolean hasValue = i + 1 < call.argc();
      if (call.is(i, REPLACE)) {
        replaces = true;
      } else if (call.is(i, ABSTTL)) {
        absolute = true;
      } else if (hasValue && frequency == NOT_GIVEN && call.is(i, IDLETIME)) {
        idleSeconds = call.longArgument(++i);
        if (idleSeconds < 0) {
          throw BAD_IDLETIME;
        }
      } else if (hasValue && idleSeconds == NOT_GIVEN && call.is(i, FREQ)) {
        frequency = call.longArgument(++i);
        if (frequency < 0 || frequency > FREQ_MAX) {
          throw BAD_FREQ;
        }
      } else {
        throw CommandError.SYNTAX;
      }
    }
  }

  private long expireAt(Call call) {
    long ttl = call.longArgument(2);
    if (ttl < 0) {
      throw BAD_TTL;
    }
    if (ttl == 0) {
      return Database.NO_EXPIRY;
    }
    if (absolute) {
      return ttl;
    }
    // In Redis the sum wraps into the past, so that MIGRATE loses a key with the latest expiry.
    long written = call.writtenMillis();
    return Math.min(ttl, Long.MAX_VALUE - written) + written;
  }

  private void decode(Call call) {
    switch (payload.decode(call.address(3), call.length(3), call.acceptsLaterOptions())) {
      case SOUND -> {}
      case WRONG_VERSION_OR_CHECKSUM -> throw BAD_CHECKSUM;
      case BAD_FORMAT -> throw BAD_FORMAT;
    }
  }

  /**
   * Stores the decoded value and returns its entry. Returns 0 if the value is skipped as
   * unsupported. On failure the key is unchanged.
   */
  private long replace(Call call, Database database, long old, long hash, long expireAt) {
    if (payload.isString()) {
      if (old != 0) {
        // Delete first, so that the new value does not inherit the old LRU/LFU data.
        database.delete(old, hash);
      }
      return store(call, expireAt);
    }
    ValueLoader type = types(call).loaderFor(payload.type());
    if (type == null) {
      AbsentType lacking = AbsentType.of(payload.type());
      if (lacking != null && lacking.isSkippable && SkippedKeys.mayBeNamedBy(call)) {
        return skip(call, lacking.label);
      }
      throw unsupported(
          call,
          unsupportedType() + hint(call, lacking != null && lacking.isSkippable),
          lacking != null && call.acceptsLaterOptions());
    }
    LaterTypeGuard.beforeRestore(call, call.address(3), call.length(3));
    Database scratch = call.keyspace().scratchDatabase();
    if (old != 0) {
      database.moves().move(old, hash, scratch);
    }
    long entry = 0;
    String absent = null;
    try {
      entry =
          type.load(
              payload.type(),
              payload.source(),
              database,
              call.address(1),
              call.length(1),
              hash,
              expireAt);
    } catch (IOException e) {
      absent = e instanceof ValueFormatException value ? value.skippableTypeName() : null;
      if (absent == null || !SkippedKeys.mayBeNamedBy(call)) {
        throw ValueFormatException.isUnsupportedType(e)
            ? unsupported(
                call, e.getMessage() + hint(call, absent != null), payload.isNewerVersion())
            : BAD_FORMAT;
      }
    } finally {
      if (old != 0 && entry == 0) {
        scratch.moves().move(old, hash, database);
      }
    }
    if (absent != null) {
      return skip(call, absent);
    }
    if (entry == 0) {
      throw BAD_FORMAT;
    }
    if (old != 0) {
      scratch.delete(old, hash);
    }
    return entry;
  }

  private static long skip(Call call, String type) {
    SkippedKeys.refuseOverwrite(call, call.database(), 1);
    call.keyspace().skipped().count(SkippedData.Kind.KEYS, type, call.address(1), call.length(1));
    return 0;
  }

  /**
   * Returns a suffix for RESTORE's error message that suggests enabling {@code
   * skip-unsupported-types}. The suffix is empty for ordinary clients, because the setting does not
   * apply to their commands.
   */
  private static String hint(Call call, boolean absent) {
    return absent && call.client().isMasterOrInternal() ? " (" + SkippedData.HINT + ")" : "";
  }

  private String unsupportedType() {
    return "unsupported value type %d (%s)"
        .formatted(payload.type() & 0xff, RdbFormat.typeName(payload.type()));
  }

  /**
   * Creates the error for an unsupported value type. If {@code inReply} is true, the error names
   * the type and the key. Otherwise this method writes those details to the server log, and returns
   * Redis's generic error.
   */
  private CommandError unsupported(Call call, String type, boolean inReply) {
    String key = call.request().text(1, KEY_SHOWN_BYTES).replaceAll("\\p{Cntrl}", ".");
    // Apply hide-user-data-from-log even to the error reply. If the command came from the master,
    // that reply ends up in the server log.
    String named = type + ", in key \"" + UserData.forLog(key) + "\"";
    if (inReply) {
      return new CommandError(BAD_FORMAT.reply() + ": " + named);
    }
    LOG.warn("RESTORE failed: {}", named);
    return BAD_FORMAT;
  }

  private StoredTypes types(Call call) {
    StoredTypes known = types;
    if (known == null) {
      known = new StoredTypes(call.keyspace());
      types = known;
    }
    return known;
  }

  private long store(Call call, long expireAt) {
    Database database = call.database();
    long key = call.address(1);
    int length = call.length(1);
    long hash = call.keyHash(1);
    if (payload.isInteger()) {
      return database.setLong(key, length, hash, payload.integer(), expireAt);
    }
    return database.setString(
        key, length, hash, payload.valueAddress(), payload.valueLength(), expireAt);
  }

  private void propagate(Call call, long expireAt, boolean rewritten) {
    boolean relative = expireAt != Database.NO_EXPIRY && !absolute;
    Effects effect = call.effect(call.argc() + (relative ? 1 : 0));
    for (int i = 0; i < call.argc(); i++) {
      if (i == 2 && relative) {
        effect.argument(expireAt);
      } else if (i == 3 && rewritten) {
        effect.argument(payload.address(), payload.length());
      } else {
        effect.argument(call.address(i), call.length(i));
      }
    }
    if (relative) {
      effect.argument(ABSTTL_EFFECT);
    }
  }
}

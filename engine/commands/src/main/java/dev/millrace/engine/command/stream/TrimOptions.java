package dev.millrace.engine.command.stream;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.Effects;
import dev.millrace.engine.config.EncodingSettings;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.value.stream.StreamHead;
import dev.millrace.engine.value.stream.StreamId;
import dev.millrace.engine.value.stream.StreamType;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The options of XADD and XTRIM. The result of an approximate trim depends on the server, so it is
 * propagated as an exact trim to the resulting length or ID.
 *
 * <p>Owned by: executor thread.
 */
final class TrimOptions {
  private static final byte[] MAXLEN = StreamArguments.word("maxlen");
  private static final byte[] MINID = StreamArguments.word("minid");
  private static final byte[] LIMIT = StreamArguments.word("limit");
  private static final byte[] NOMKSTREAM = StreamArguments.word("nomkstream");
  private static final byte[] EXACTLY = "=".getBytes(StandardCharsets.US_ASCII);

  private static final CommandError TWO_STRATEGIES =
      new CommandError(
          "ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
  private static final CommandError NEGATIVE_MAXLEN =
      new CommandError("ERR The MAXLEN argument must be >= 0.");
  private static final CommandError NEGATIVE_LIMIT =
      new CommandError("ERR The LIMIT argument must be >= 0.");
  private static final CommandError LIMIT_WITHOUT_STRATEGY =
      new CommandError(
          "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy");
  private static final CommandError LIMIT_WITH_EXACT_TRIM =
      new CommandError("ERR syntax error, LIMIT cannot be used without the special ~ option");
  private static final CommandError NO_STRATEGY =
      new CommandError("ERR syntax error, XTRIM must be called with a trimming strategy");

  private static final long NODES_PER_TRIM = 100;
  private static final long LIMIT_WITHOUT_NODES = 10_000;
  private static final long LIMIT_MAX = 1_000_000;

  private final EncodingSettings settings;
  private final IdempotentAdd idempotent;

  /** The ID argument of XADD. The client may have given only part of it, as in {@code 5-*}. */
  final StreamId id = new StreamId();

  private final StreamId minId = new StreamId();
  private @Nullable References references;
  private boolean byLength;
  private boolean byId;
  private boolean approximate;
  private long maxLength;
  private long limit;
  private int limitsGiven;
  private int optionsEnd;
  private int threshold;
  private boolean noMkStream;
  private boolean idGiven;
  private boolean sequenceGiven;

  TrimOptions(EncodingSettings settings, IdempotentAdd idempotent) {
    this.idempotent = idempotent;
    this.settings = settings;
  }

  /**
   * Reads the options of XADD.
   *
   * @return index of the ID's argument
   */
  int parseAdd(Call call) {
    return parse(call, true);
  }

  /** Reads the options of XTRIM. */
  void parseTrim(Call call) {
    parse(call, false);
  }

  private int parse(Call call, boolean adds) {
    byLength = false;
    byId = false;
    approximate = false;
    limit = 0;
    limitsGiven = 0;
    noMkStream = false;
    idGiven = false;
    references = null;
    idempotent.reset();
    sequenceGiven = true;
    int last = call.argc() - 1;
    int i = 2;
    for (; i <= last; i++) {
      if (adds && StreamArguments.is(call, i, '*')) {
        break;
      } else if (call.is(i, MAXLEN) && i < last) {
        i = parseThreshold(call, i);
        maxLength = call.longArgument(i);
        if (maxLength < 0) {
          throw NEGATIVE_MAXLEN;
        }
        byLength = true;
      } else if (call.is(i, MINID) && i < last) {
        i = parseThreshold(call, i);
        StreamArguments.id(call, i, minId);
        byId = true;
      } else if (call.is(i, LIMIT) && i < last) {
        i++;
        limit = call.longArgument(i);
        if (limit < 0) {
          throw NEGATIVE_LIMIT;
        }
        limitsGiven++;
      } else if (adds && call.is(i, NOMKSTREAM)) {
        noMkStream = true;
      } else if (references == null && References.of(call, i) != null) {
        references = References.of(call, i);
      } else if (adds) {
        int taken = idempotent.parse(call, i);
        if (taken > 0) {
          i += taken - 1;
          continue;
        }
        sequenceGiven = StreamArguments.newId(call, i, id);
        idempotent.checkExplicitId(call);
        idGiven = true;
        break;
      } else {
        throw CommandError.SYNTAX;
      }
    }
    resolveLimit(call, adds);
    optionsEnd = i;
    return i;
  }

  private int parseThreshold(Call call, int option) {
    if (isGiven()) {
      throw TWO_STRATEGIES;
    }
    approximate = false;
    int at = option + 1;
    if (at < call.argc() - 1) {
      if (StreamArguments.is(call, at, '~')) {
        approximate = true;
        at++;
      } else if (StreamArguments.is(call, at, '=')) {
        at++;
      }
    }
    threshold = at;
    return at;
  }

  private void resolveLimit(Call call, boolean adds) {
    if (limit != 0 && !isGiven()) {
      throw LIMIT_WITHOUT_STRATEGY;
    }
    if (!adds && !isGiven()) {
      throw NO_STRATEGY;
    }
    if (call.keyspace().expiryMode() == ExpiryMode.IGNORE) {
      // A command from a master or the AOF already has the exact threshold, so ignore LIMIT.
      limit = 0;
    } else if (limitsGiven > 0) {
      if (!approximate) {
        throw LIMIT_WITH_EXACT_TRIM;
      }
    } else if (approximate) {
      limit = NODES_PER_TRIM * settings.streamNodeMaxEntries.value();
      limit = limit <= 0 ? LIMIT_WITHOUT_NODES : Math.min(limit, LIMIT_MAX);
    } else {
      limit = 0;
    }
  }

  /** Whether MAXLEN or MINID was given. */
  boolean isGiven() {
    return byLength || byId;
  }

  /** Whether NOMKSTREAM was given. */
  boolean needsStream() {
    return noMkStream;
  }

  /** Whether the milliseconds part of the new entry's ID was given. */
  boolean isTimeGiven() {
    return idGiven;
  }

  /** Whether the new entry's whole ID is given. */
  boolean isIdGiven() {
    return idGiven && sequenceGiven;
  }

  /** Whether the trim is approximate, and must therefore be rewritten for propagation. */
  boolean isApproximate() {
    return isGiven() && approximate;
  }

  References references() {
    return references == null ? References.KEEPREF : references;
  }

  /** Whether an option newer than Redis 7.0 was given. */
  boolean hasLaterOption() {
    return references != null || idempotent.isGiven();
  }

  /** Whether {@code entry} should be trimmed, given the stream's current {@code length}. */
  boolean shouldTrim(long length, StreamId entry) {
    return byLength ? length > maxLength : entry.compareTo(minId) < 0;
  }

  /** Whether LIMIT allows removing this many entries. */
  boolean allowsRemoving(long entries) {
    return limit == 0 || entries <= limit;
  }

  /** Trims the stream; returns the number of entries removed. */
  long run(StreamType type, long stream) {
    return byLength
        ? type.trimToLength(stream, maxLength, approximate, limit)
        : type.trimToId(stream, minId.millis, minId.sequence, approximate, limit);
  }

  /**
   * Propagates the command, rewriting an approximate trim as an exact one. LIMIT is left out,
   * because a client may not give it with an exact trim.
   *
   * @param idArgument index of the argument to replace with {@link #id}; 0 for none
   */
  void propagate(Call call, StreamType type, long stream, int idArgument) {
    Effects effect = call.effect(call.argc() - 2 * limitsGiven);
    effect.argument(call.address(0), call.length(0)).arguments(call.request(), 1, 2);
    for (int i = 2; i < optionsEnd; i++) {
      if (call.is(i, LIMIT)) {
        i++;
      } else if (isApproximate() && i == threshold - 1) {
        exactThreshold(effect.argument(EXACTLY), type, stream);
        i++;
      } else {
        effect.argument(call.address(i), call.length(i));
      }
    }
    int next = optionsEnd;
    if (idArgument > 0) {
      effect.argumentId(id.millis, id.sequence);
      next = idArgument + 1;
    }
    effect.arguments(call.request(), next, call.argc());
  }

  private void exactThreshold(Effects effect, StreamType type, long stream) {
    if (byLength) {
      effect.argument(StreamHead.length(stream));
    } else {
      type.oldestEntry(stream, minId);
      effect.argumentId(minId.millis, minId.sequence);
    }
  }
}

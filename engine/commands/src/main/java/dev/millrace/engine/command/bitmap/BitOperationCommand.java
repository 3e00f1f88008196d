package dev.millrace.engine.command.bitmap;

import static dev.millrace.engine.command.CommandFlag.DENYOOM;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Overwrites;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.command.bitmap.BitCombiner.Operation;
import dev.millrace.engine.command.string.StringValue;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Scratch;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * BITOP: combines strings bitwise, zero-padding each to the length of the longest.
 *
 * <p>Owned by: executor thread.
 */
final class BitOperationCommand implements CommandGroup {
  private enum Kind {
    AND,
    OR,
    XOR,
    NOT,
    /** Bits set in the first source and in no other. */
    DIFF,
    /** Bits that are clear in the first source and set in at least one other. */
    DIFF1,
    /** Bits set in the first source and in at least one other. */
    ANDOR,
    /** Bits set in exactly one source. */
    ONE;

    /**
     * Whether the operation was added in Redis 8.2. Older servers do not know such an operation, so
     * its result is propagated instead of the BITOP command.
     */
    boolean isSinceRedis82() {
      return compareTo(NOT) > 0;
    }

    String keyword() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private static final List<Kind> KINDS = List.of(Kind.values());
  private static final List<byte[]> KEYWORDS =
      KINDS.stream().map(kind -> kind.keyword().getBytes(StandardCharsets.US_ASCII)).toList();
  private static final byte[] SET = "SET".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] DEL = "DEL".getBytes(StandardCharsets.US_ASCII);
  private static final CommandError ONE_SOURCE =
      new CommandError("ERR BITOP NOT must be called with a single source key.");
  private static final int DESTINATION = 2;
  private static final int FIRST_SOURCE = 3;
  private static final int SOURCES_KEPT = 1024;

  private final Scratch scratch;
  private final BitCombiner combiner = new BitCombiner();
  private long[] sources = new long[16];

  BitOperationCommand(Scratch scratch) {
    this.scratch = scratch;
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        Command.named("bitop")
            .traits(Trait.OPTION_IN_ARGUMENT)
            .group("bitmap")
            .since("2.6.0")
            .arity(-4)
            .flags(WRITE, DENYOOM)
            .categories("bitmap")
            .keys(2, 2, 1, "OW", "update")
            .keys(3, -1, 1, "RO", "access")
            .summary("Combines strings bit by bit and stores the result.")
            .complexity("O(N) in the lengths of all strings.")
            .arguments(
                operation(table),
                Argument.key("destkey"),
                new Argument("key", "key", "", 1, "", List.of("multiple"), List.of()))
            .handledBy(this::run));
  }

  private static Argument operation(CommandTable table) {
    if (table.version().isRedis70()) {
      return Argument.of("operation", "string");
    }
    return Argument.oneOf(
        "operation",
        KINDS.stream()
            .map(kind -> Argument.token(kind.keyword(), kind.name()))
            .toArray(Argument[]::new));
  }

  private void run(Call call) {
    Kind kind = kind(call);
    int count = call.argc() - FIRST_SOURCE;
    if (kind == Kind.NOT && count != 1) {
      throw ONE_SOURCE;
    }
    if (kind.isSinceRedis82() && kind != Kind.ONE && count < 2) {
      throw new CommandError(
          "ERR BITOP " + kind + " must be called with at least two source keys.");
    }
    long length = findSources(call, count);
    long destination = call.address(DESTINATION);
    if (length > 0) {
      long result = scratch.reserve((kind == Kind.ONE ? 2 * length : length) + Decimal.MAX_LENGTH);
      combine(kind, count, result, length);
      int replaced = Overwrites.before(call, DESTINATION);
      store(call, result, length);
      if (kind.isSinceRedis82()) {
        call.effect(3)
            .argument(SET)
            .argument(destination, call.length(DESTINATION))
            .argument(result, length);
      }
      scratch.done();
      call.changed();
      call.keyChanged(DESTINATION);
      Overwrites.after(call, DESTINATION, replaced);
      call.notify(KeyspaceEvents.STRING, "set", DESTINATION);
    } else if (call.database()
        .delete(destination, call.length(DESTINATION), call.keyHash(DESTINATION))) {
      if (kind.isSinceRedis82()) {
        call.effect(2).argument(DEL).argument(destination, call.length(DESTINATION));
      }
      call.changed();
      call.keyChanged(DESTINATION);
      call.notify(KeyspaceEvents.GENERIC, "del", DESTINATION);
    }
    call.reply().integer(length);
  }

  private static Kind kind(Call call) {
    for (int i = 0; i < KINDS.size(); i++) {
      if (call.is(1, KEYWORDS.get(i))
          && (!KINDS.get(i).isSinceRedis82() || call.acceptsLaterOptions())) {
        return KINDS.get(i);
      }
    }
    throw CommandError.SYNTAX;
  }

  /** Looks up the source keys and returns the length of the longest value. */
  private long findSources(Call call, int count) {
    if (count > sources.length || sources.length > SOURCES_KEPT) {
      sources = new long[Math.max(16, count)];
    }
    long longest = 0;
    Arrays.fill(sources, 0, count, 0);
    for (int i = 0; i < count; i++) {
      int key = FIRST_SOURCE + i;
      long entry = call.database().find(call.address(key), call.length(key), call.keyHash(key));
      StringValue.require(entry);
      sources[i] = entry;
      longest = Math.max(longest, BitString.length(entry));
    }
    return longest;
  }

  /**
   * Computes the BITOP result. The result buffer must have scratch space at its end, for converting
   * an integer-encoded source to text. BITOP ONE needs further space after that, to track the bits
   * that it has seen.
   */
  private void combine(Kind kind, int count, long result, long length) {
    switch (kind) {
      case AND -> fold(Operation.AND, 0, count, result, length);
      case OR -> fold(Operation.OR, 0, count, result, length);
      case XOR -> fold(Operation.XOR, 0, count, result, length);
      case NOT -> combiner.invert(BitString.address(sources[0], result + length), result, length);
      case DIFF, ANDOR -> {
        fold(Operation.OR, 1, count, result, length);
        if (kind == Kind.DIFF) {
          combiner.invert(result, result, length);
        }
        apply(Operation.AND, 0, result, length);
      }
      case DIFF1 -> {
        fold(Operation.OR, 0, count, result, length);
        apply(Operation.XOR, 0, result, length);
      }
      case ONE -> exactlyOne(count, result, length);
    }
  }

  private void fold(Operation operation, int first, int count, long result, long length) {
    long n = BitString.length(sources[first]);
    long source = BitString.address(sources[first], result + length);
    int next = first + 1;
    // Fast path: if the first two sources have the same length, combine them directly to save a
    // copy. Short strings are excluded because both might be integer-encoded, and the scratch
    // buffer can hold the digits of only one integer.
    if (next < count && n > Decimal.MAX_LENGTH && BitString.length(sources[next]) == n) {
      combiner.combine(
          operation, source, BitString.address(sources[next++], result + length), result, n);
    } else {
      Memory.copy(source, result, n);
    }
    Memory.fill(result + n, length - n, (byte) 0);
    for (int i = next; i < count; i++) {
      apply(operation, i, result, length);
    }
  }

  private void apply(Operation operation, int source, long result, long length) {
    long n = BitString.length(sources[source]);
    combiner.combine(
        operation, result, BitString.address(sources[source], result + length), result, n);
    if (operation == Operation.AND) {
      Memory.fill(result + n, length - n, (byte) 0);
    }
  }

  private void exactlyOne(int count, long result, long length) {
    long seen = result + length + Decimal.MAX_LENGTH;
    Memory.fill(result, 2 * length + Decimal.MAX_LENGTH, (byte) 0);
    for (int i = 0; i < count; i++) {
      long source = BitString.address(sources[i], result + length);
      long n = BitString.length(sources[i]);
      long at = 0;
      for (; n - at >= Long.BYTES; at += Long.BYTES) {
        long bits = Memory.getLong(source + at);
        long before = Memory.getLong(seen + at);
        Memory.putLong(result + at, (Memory.getLong(result + at) & ~bits) | (bits & ~before));
        Memory.putLong(seen + at, before | bits);
      }
      for (; at < n; at++) {
        int bits = Memory.getByte(source + at);
        int before = Memory.getByte(seen + at);
        Memory.putByte(
            result + at, (byte) ((Memory.getByte(result + at) & ~bits) | (bits & ~before)));
        Memory.putByte(seen + at, (byte) (before | bits));
      }
    }
  }

  /** Stores the result as raw bytes, even if it looks like an integer. */
  private static void store(Call call, long result, long length) {
    Database database = call.database();
    long hash = call.keyHash(DESTINATION);
    if (length > Entry.INLINE_STRING_BYTES) {
      database.setString(
          call.address(DESTINATION),
          call.length(DESTINATION),
          hash,
          result,
          length,
          Database.NO_EXPIRY);
      return;
    }
    long entry =
        database.setZeros(call.address(DESTINATION), call.length(DESTINATION), hash, length);
    Memory.copy(result, Entry.valueAddress(entry), length);
  }
}

package dev.millrace.engine.command.string;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Scratch;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Evaluates IFEQ, IFNE, IFDEQ and IFDNE for SET and DELEX. These conditions compare an argument
 * with a key's value or with the value's digest.
 *
 * <p>Owned by: executor thread.
 */
final class ValueComparison {
  /** The comparison to apply to the current value. */
  enum Condition {
    NONE,
    IFEQ,
    IFNE,
    IFDEQ,
    IFDNE
  }

  private static final int DIGEST_CHARS = 16;
  private static final CommandError NOT_A_DIGEST =
      new CommandError("ERR must be exactly 16 hexadecimal characters");
  private static final byte[] HEX = ascii("0123456789abcdef");
  private static final byte[] IFEQ = ascii("ifeq");
  private static final byte[] IFNE = ascii("ifne");
  private static final byte[] IFDEQ = ascii("ifdeq");
  private static final byte[] IFDNE = ascii("ifdne");

  private final Xxh3 xxh3 = new Xxh3();
  private final byte[] digest = new byte[DIGEST_CHARS];
  private final Scratch scratch;

  ValueComparison(Scratch scratch) {
    this.scratch = scratch;
  }

  private static byte[] ascii(String word) {
    return word.getBytes(StandardCharsets.US_ASCII);
  }

  /** The conditions as COMMAND DOCS shows them. */
  static List<Argument> arguments() {
    return List.of(
        Argument.of("ifeq-value", "string").after("IFEQ"),
        Argument.of("ifne-value", "string").after("IFNE"),
        Argument.of("ifdeq-digest", "integer").after("IFDEQ"),
        Argument.of("ifdne-digest", "integer").after("IFDNE"));
  }

  /** The condition that an argument names, or NONE. */
  static Condition condition(Call call, int argument) {
    if (call.is(argument, IFEQ)) {
      return Condition.IFEQ;
    }
    if (call.is(argument, IFNE)) {
      return Condition.IFNE;
    }
    if (call.is(argument, IFDEQ)) {
      return Condition.IFDEQ;
    }
    return call.is(argument, IFDNE) ? Condition.IFDNE : Condition.NONE;
  }

  /** Whether the condition holds for a string entry; a missing key (0) differs from everything. */
  boolean holds(Condition condition, long entry, Call call, int argument) {
    boolean wantsEqual = condition == Condition.IFEQ || condition == Condition.IFDEQ;
    if (entry == 0) {
      return !wantsEqual;
    }
    long address = call.address(argument);
    int length = call.length(argument);
    if (condition == Condition.IFEQ || condition == Condition.IFNE) {
      boolean equal =
          Entry.valueLength(entry) == length && Memory.equal(text(entry), address, length);
      return equal == wantsEqual;
    }
    if (length != DIGEST_CHARS) {
      throw NOT_A_DIGEST;
    }
    return Memory.equalIgnoreCase(address, length, digest(entry)) == wantsEqual;
  }

  /** The digest of a string entry in hexadecimal digits; valid until the next call. */
  byte[] digest(long entry) {
    long hash = xxh3.hash(text(entry), Entry.valueLength(entry));
    for (int i = DIGEST_CHARS - 1; i >= 0; i--, hash >>>= 4) {
      digest[i] = HEX[(int) (hash & 0xf)];
    }
    return digest;
  }

  private long text(long entry) {
    if (!Entry.isInt(entry)) {
      return Entry.valueAddress(entry);
    }
    long digits = scratch.reserve(Decimal.MAX_LENGTH);
    Decimal.format(Entry.longValue(entry), digits);
    return digits;
  }
}

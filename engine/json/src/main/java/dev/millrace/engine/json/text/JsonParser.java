package dev.millrace.engine.json.text;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Staging;

/**
 * Validates JSON (RFC 8259) and appends its canonical form to a {@link Text} buffer. Most input is
 * already canonical, so unchanged stretches are copied in bulk.
 *
 * <p>Owned by: one thread.
 */
public final class JsonParser implements AutoCloseable {
  /** The maximum nesting depth of arrays and objects. */
  public static final int DEPTH_MAX = 128;

  private static final byte[] BYTE_ORDER_MARK = {(byte) 0xef, (byte) 0xbb, (byte) 0xbf};

  private final Numbers numbers;
  private final MemberNames names = new MemberNames();
  private final Text out;
  private long start;
  private long limit;
  private long at;

  /**
   * The address of the first input byte that has not been copied to the output. The bytes from
   * there to {@link #at} need no rewriting.
   */
  private long run;

  /** The input before this address has been freed, if it is {@link Staging staged}. */
  private long kept;

  private int deepest;

  public JsonParser(Numbers numbers, Text out) {
    this.numbers = numbers;
    this.out = out;
  }

  /**
   * Parses one JSON value and appends its canonical form to the output.
   *
   * @return the value's maximum nesting depth
   * @throws CommandError with the position of the first invalid byte
   */
  public int parse(long address, long bytes) {
    start = address;
    limit = address + bytes;
    at = address;
    run = address;
    kept = address;
    deepest = 0;
    try {
      value(0);
      if (next() >= 0) {
        throw error("trailing characters", at);
      }
      copyRun();
    } finally {
      names.clear();
    }
    return deepest;
  }

  private void value(int depth) {
    switch (next()) {
      case '"' -> string();
      case '{' -> object(enter(depth));
      case '[' -> array(enter(depth));
      case 't' -> word("true");
      case 'f' -> word("false");
      case 'n' -> word("null");
      default -> number();
    }
  }

  private int enter(int depth) {
    if (depth == DEPTH_MAX) {
      throw error("recursion limit exceeded", at);
    }
    at++;
    deepest = Math.max(deepest, depth + 1);
    return depth + 1;
  }

  private void array(int depth) {
    if (!take(']')) {
      do {
        value(depth);
      } while (take(','));
      expect(']', "expected `,` or `]`");
    }
  }

  private void object(int depth) {
    if (take('}')) {
      return;
    }
    int first = names.count();
    do {
      name();
      expect(':', "expected `:`");
      value(depth);
    } while (take(','));
    if (next() != '}') {
      throw error("expected `,` or `}`", at);
    }
    if (names.mayRepeat(first)) {
      copyRun();
      names.keepLastValues(first, out);
    }
    names.truncate(first);
    at++;
  }

  private void name() {
    if (next() != '"') {
      throw error("key must be a string", at);
    }
    long from = at;
    int position = out.length() + (int) (at - run);
    string();
    boolean isCopied = run == at;
    int length = isCopied ? out.length() - position : (int) (at - from);
    names.add(position, isCopied ? out.address() + position : from, length);
  }

  private void string() {
    long plain = Strings.plainEnd(at + 1, limit);
    if (plain < limit && Memory.getByte(plain) == '"') {
      at = plain + 1;
      return;
    }
    copyRun();
    long end = Strings.canonical(at, limit, out);
    if (end < 0) {
      throw error("invalid escape, control character or UTF-8 in a string", ~end);
    }
    skipTo(end);
  }

  private void number() {
    long end = Numbers.end(at, limit);
    if (end < 0) {
      if (limit - at >= BYTE_ORDER_MARK.length
          && Memory.equalAscii(at, BYTE_ORDER_MARK.length, BYTE_ORDER_MARK)) {
        throw error("expected value, found a byte order mark", at);
      }
      throw error(~end == at ? "expected value" : "invalid number", ~end);
    }
    if (Numbers.isCanonical(at, end)) {
      at = end;
      return;
    }
    copyRun();
    if (!numbers.canonical(at, end, out)) {
      throw error("number out of range", at);
    }
    skipTo(end);
  }

  private void word(String word) {
    for (int i = 0; i < word.length(); i++, at++) {
      if (at == limit || Memory.getByte(at) != word.charAt(i)) {
        throw error("expected value", at);
      }
    }
  }

  private boolean take(char wanted) {
    boolean found = next() == wanted;
    at += found ? 1 : 0;
    return found;
  }

  private void expect(char wanted, String otherwise) {
    if (!take(wanted)) {
      throw error(otherwise, at);
    }
  }

  /** The next byte that is not white space; -1 at the end. */
  private int next() {
    while (at < limit) {
      int octet = Memory.getByte(at) & 0xff;
      if (octet > ' ' || (octet != ' ' && octet != '\n' && octet != '\r' && octet != '\t')) {
        return octet;
      }
      copyRun();
      skipTo(at + 1);
    }
    return -1;
  }

  private void copyRun() {
    out.appendStaged(run, at - run);
    kept = Staging.discardIfStaged(kept, at);
    run = at;
  }

  private void skipTo(long address) {
    at = address;
    run = address;
  }

  private CommandError error(String what, long where) {
    long line = 1;
    long lineStart = start;
    for (long i = start; i < where; i++) {
      if (Memory.getByte(i) == '\n') {
        line++;
        lineStart = i + 1;
      }
    }
    return new CommandError(
        "ERR %s at line %d column %d"
            .formatted(
                where == limit ? "EOF while parsing a value" : what, line, where - lineStart + 1));
  }

  @Override
  public void close() {
    names.close();
  }
}

package dev.millrace.engine.json.text;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Staging;

/**
 * Parses and formats JSON strings. The canonical form is UTF-8. It escapes only quotes, backslashes
 * and control characters, using the shortest escape.
 */
public final class Strings {
  private static final long ONES = 0x0101010101010101L;
  private static final long HIGH_BITS = 0x8080808080808080L;
  private static final String ESCAPED = "\"\\\b\f\n\r\t/";
  private static final String ESCAPES = "\"\\bfnrt/";
  private static final int HEX_ESCAPE_BYTES = 6;

  private Strings() {}

  /** The address after the canonical string whose opening quote is at {@code at}. */
  public static long end(long at, long limit) {
    at++;
    while (true) {
      if (at + Long.BYTES <= limit) {
        long found = quotesAndBackslashes(Memory.getLong(at));
        if (found == 0) {
          // A constant step, so that the next load need not wait for this word's result.
          at += Long.BYTES;
          continue;
        }
        at += Long.numberOfTrailingZeros(found) >>> 3;
      }
      byte octet = Memory.getByte(at++);
      if (octet == '"') {
        return at;
      }
      at += octet == '\\' ? 1 : 0;
    }
  }

  /** Skips valid UTF-8 that needs no escape; stops at a quote, a backslash or an invalid byte. */
  static long plainEnd(long at, long limit) {
    while (at < limit) {
      if (at + Long.BYTES <= limit) {
        long word = Memory.getLong(at);
        long found = quotesAndBackslashes(word) | (word | word - ' ' * ONES) & HIGH_BITS;
        if (found == 0) {
          at += Long.BYTES;
          continue;
        }
        at += Long.numberOfTrailingZeros(found) >>> 3;
      }
      byte octet = Memory.getByte(at);
      int bytes =
          octet < 0
              ? sequenceBytes(at, limit)
              : octet < ' ' || octet == '"' || octet == '\\' ? 0 : 1;
      if (bytes == 0) {
        break;
      }
      at += bytes;
    }
    return at;
  }

  /** Returns a mask whose lowest set bit marks the first quote or backslash; ignore higher bits. */
  private static long quotesAndBackslashes(long word) {
    long quotes = word ^ '"' * ONES;
    long backslashes = word ^ '\\' * ONES;
    return (quotes - ONES & ~quotes | backslashes - ONES & ~backslashes) & HIGH_BITS;
  }

  /** Returns the length of the multibyte UTF-8 sequence at {@code at}; 0 if it is invalid. */
  public static int sequenceBytes(long at, long limit) {
    int bytes = Integer.numberOfLeadingZeros(~(Memory.getByte(at) << 24));
    if (bytes < 2 || bytes > 4 || at + bytes > limit) {
      return 0;
    }
    int code = Memory.getByte(at) & 0x7f >> bytes;
    for (int i = 1; i < bytes; i++) {
      byte next = Memory.getByte(at + i);
      if ((next & 0xc0) != 0x80) {
        return 0;
      }
      code = code << 6 | next & 0x3f;
    }
    return utf8Bytes(code) == bytes && code <= Character.MAX_CODE_POINT && !isSurrogate(code)
        ? bytes
        : 0;
  }

  private static boolean isSurrogate(int code) {
    return code >= Character.MIN_SURROGATE && code <= Character.MAX_SURROGATE;
  }

  private static int utf8Bytes(int code) {
    return code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;
  }

  /**
   * Appends the canonical form of a string whose opening quote is at {@code at}. Paths may use
   * single quotes as well as double quotes.
   *
   * @return the address after the string, or {@code ~address} of the first invalid byte
   */
  public static long canonical(long at, long limit, Text out) {
    byte quote = Memory.getByte(at++);
    out.append('"');
    long kept = at;
    while (at < limit) {
      kept = Staging.discardIfStaged(kept, at);
      byte octet = Memory.getByte(at);
      long next;
      if (octet == quote) {
        out.append('"');
        return at + 1;
      } else if (octet == '\\') {
        next = escape(at, limit, quote, out);
      } else if (octet == '"') {
        out.append("\\\"");
        next = at + 1;
      } else {
        next = plainEnd(at, quote == '"' ? limit : at + (octet < 0 ? sequenceBytes(at, limit) : 1));
        out.appendStaged(at, next - at);
      }
      if (next == at) {
        break;
      }
      at = next;
    }
    return ~at;
  }

  /** Decodes one escape sequence and returns its end. Returns its start if it is invalid. */
  private static long escape(long at, long limit, byte quote, Text out) {
    int letter = at + 1 < limit ? Memory.getByte(at + 1) : 0;
    int index = ESCAPES.indexOf(letter);
    if (index >= 0 || letter == quote) {
      appendCodePoint(index >= 0 ? ESCAPED.charAt(index) : letter, out);
      return at + 2;
    }
    int code = hexEscape(at, limit);
    if (code >= 0 && !isSurrogate(code)) {
      appendCodePoint(code, out);
      return at + HEX_ESCAPE_BYTES;
    }
    int low = hexEscape(at + HEX_ESCAPE_BYTES, limit);
    if (!Character.isSurrogatePair((char) code, (char) low)) {
      return at;
    }
    appendCodePoint(Character.toCodePoint((char) code, (char) low), out);
    return at + 2 * HEX_ESCAPE_BYTES;
  }

  /**
   * Parses a four-digit Unicode escape into a UTF-16 code unit; negative if there is no valid
   * escape.
   */
  private static int hexEscape(long at, long limit) {
    if (at + HEX_ESCAPE_BYTES > limit
        || Memory.getByte(at) != '\\'
        || Memory.getByte(at + 1) != 'u') {
      return -1;
    }
    int code = 0;
    for (int i = 2; i < HEX_ESCAPE_BYTES; i++) {
      int digit = Character.digit(Memory.getByte(at + i), 16);
      if (digit < 0) {
        return -1;
      }
      code = code << 4 | digit;
    }
    return code;
  }

  private static void appendCodePoint(int code, Text out) {
    int bytes = utf8Bytes(code);
    if (bytes == 1) {
      appendByte(code, out);
      return;
    }
    out.append(0xff00 >> bytes | code >> 6 * (bytes - 1));
    for (int i = bytes - 2; i >= 0; i--) {
      out.append(0x80 | code >> 6 * i & 0x3f);
    }
  }

  private static void appendByte(int octet, Text out) {
    if (octet >= ' ' && octet != '"' && octet != '\\') {
      out.append(octet);
      return;
    }
    int index = ESCAPED.indexOf(octet);
    out.append('\\');
    if (index >= 0) {
      out.append(ESCAPES.charAt(index));
    } else {
      out.append("u00");
      out.append(Character.forDigit(octet >> 4, 16));
      out.append(Character.forDigit(octet & 0xf, 16));
    }
  }

  /** Appends bytes as a JSON string. The result is canonical if the bytes are valid UTF-8. */
  public static void quote(long from, long bytes, Text out) {
    out.append('"');
    for (long at = from; at < from + bytes; at++) {
      appendByte(Memory.getByte(at) & 0xff, out);
    }
    out.append('"');
  }

  /** Unescapes the canonical string at {@code [at, end)} and appends its bytes. */
  public static void decode(long at, long end, Text out) {
    at++;
    while (true) {
      long plain = plainEnd(at, end);
      out.append(at, plain - at);
      if (plain == end - 1) {
        return;
      }
      int index = ESCAPES.indexOf(Memory.getByte(plain + 1));
      out.append(index >= 0 ? ESCAPED.charAt(index) : hexEscape(plain, end));
      at = plain + (index >= 0 ? 2 : HEX_ESCAPE_BYTES);
    }
  }
}

package dev.millrace.engine.protocol;

import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.memory.Memory;

/**
 * An incremental, in-place decoder of one client's commands. It can resume at any byte.
 *
 * <pre>
 *   *2\r\n$3\r\nGET\r\n$1\r\nk\r\n      a count, followed by length-prefixed arguments
 *   GET k\r\n                           the same command inline
 *   *0\r\n, *-1\r\n, an empty line      ignored
 * </pre>
 *
 * <p>It accepts exactly what Redis 7.0 accepts. Numbers must be canonical. The byte after a
 * header's CR and the two bytes after an argument may be anything, but only a command with proper
 * CRLFs can be propagated verbatim. A NUL byte stops the search for the end of a line. The result
 * does not depend on how the input was fragmented.
 *
 * <p>Limits: {@link RequestLimits#LINE_BYTES} per line, {@code proto-max-bulk-len} per argument,
 * and {@code client-query-buffer-limit} per command. Unlike in Redis, fully received arguments
 * count toward the per-command limit.
 *
 * <p>Owned by: one thread, together with the buffer it fills.
 */
public final class RequestDecoder {
  private static final long NOT_A_NUMBER = Long.MAX_VALUE;
  private static final int NONE = -1;
  private static final long CRLF = '\n' << 8 | '\r';
  private static final int SHORT_DIGITS = 9;

  private final CommandLookup lookup;
  private final KeyHashing hashing;
  private final RequestLimits limits;
  private final InlineCommand inline = new InlineCommand();

  /** Set while the client must authenticate before anything else. */
  private boolean restricted;

  /**
   * Set when decoding the AOF, which is read-only. Inline commands are then rejected, because
   * unquoting them modifies the input.
   */
  private boolean readsLog;

  private int position;
  private int commandStart;
  private int scanned;
  private long argumentsLeft;
  private long bulkLength = NONE;
  private boolean canonical;

  // The results of readShortHeader.
  private int headerCr;
  private int headerValue;

  public RequestDecoder(CommandLookup lookup, RequestLimits limits) {
    this.lookup = lookup;
    this.hashing = lookup.hashing();
    this.limits = limits;
  }

  /** Sets whether the lower limits for unauthenticated clients apply, from the next byte on. */
  public void restricted(boolean restricted) {
    this.restricted = restricted;
  }

  /**
   * Enables AOF mode, which never modifies the input. Lines starting with {@code #} are
   * redis-server annotations and are skipped; any other non-array line is a protocol error.
   */
  public void readsLog(boolean reads) {
    readsLog = reads;
  }

  /** Position in the buffer just past the last whole command (and the empty lines after it). */
  public int consumed() {
    return argumentsLeft > 0 ? commandStart : position;
  }

  /** Resets the state, so that decoding starts a new command at position 0 of the next buffer. */
  public void reset() {
    position = 0;
    commandStart = 0;
    scanned = 0;
    argumentsLeft = 0;
    bulkLength = NONE;
  }

  /**
   * Decodes new input until the buffer has {@code maxCommands} commands, a protocol error occurs,
   * or no complete command remains.
   */
  public void decode(RequestBuffer in, int maxCommands) {
    while (in.error() == null && in.count() < maxCommands && position < in.filled()) {
      if (argumentsLeft == 0) {
        commandStart = position;
        boolean array = Memory.getByte(in.base() + position) == '*';
        if (!(array ? readCount(in) : readInline(in))) {
          break;
        }
      } else if (readArguments(in)) {
        int wire = canonical ? position - commandStart : 0;
        in.endCommand(commandStart, wire, lookup, hashing);
      } else {
        break;
      }
    }
    if (in.error() == null
        && in.count() < maxCommands
        && in.filled() - consumed() > limits.queryBufferBytes()) {
      in.error(ProtocolError.BUFFER_LIMIT);
    }
  }

  /**
   * Moves the bytes after the last complete command of {@code from} into the empty buffer {@code
   * to}, where decoding continues.
   */
  public void carry(RequestBuffer from, RequestBuffer to) {
    assert to.filled() == 0 && to.count() == 0;
    int start = consumed();
    int bytes = from.filled() - start;
    to.append(from.base() + start, bytes);
    int partial = from.argumentCount();
    for (int i = from.completedArguments(); i < partial; i++) {
      long word = from.argumentWord(i);
      to.addArgument((int) (word >>> 32) - start, (int) word);
    }
    from.truncate(start);
    position -= start;
    scanned = Math.max(0, scanned - start);
    commandStart = 0;
    expect(to);
  }

  private boolean readCount(RequestBuffer in) {
    int cr;
    long n;
    if (readShortHeader(in)) {
      cr = headerCr;
      n = headerValue;
    } else {
      cr = headerEnd(in, ProtocolError.BIG_COUNT_LINE);
      if (cr < 0) {
        return false;
      }
      n = number(in.base() + position + 1, in.base() + cr);
    }
    if (n > Integer.MAX_VALUE) {
      in.error(ProtocolError.INVALID_COUNT);
      return false;
    }
    if (restricted && n > RequestLimits.UNAUTHENTICATED_ARGUMENTS) {
      in.error(ProtocolError.UNAUTHENTICATED_COUNT);
      return false;
    }
    canonical = Memory.getByte(in.base() + cr + 1) == '\n';
    moveTo(cr + 2);
    argumentsLeft = Math.max(0, n);
    return true;
  }

  private boolean readArguments(RequestBuffer in) {
    if (bulkLength == NONE) {
      readShortArguments(in);
    }
    return argumentsLeft == 0 || readAnyArguments(in);
  }

  /**
   * Fast path for well-formed arguments of under 100 bytes that have fully arrived. Reads each
   * header, such as {@code $12\r\n}, with one 8-byte load. Arguments this short need no size limit
   * checks.
   */
  private void readShortArguments(RequestBuffer in) {
    long base = in.base();
    int filled = in.filled();
    int at = position;
    long left = argumentsLeft;
    while (left > 0 && filled - at >= Long.BYTES) {
      long header = Memory.getLong(base + at);
      int first = ((int) header >>> 8 & 0xff) - '0';
      int second = ((int) header >>> 16 & 0xff) - '0';
      int length;
      int start;
      if ((header & 0xffff00ffL) == ('$' | CRLF << 16) && first >= 0 && first <= 9) {
        length = first;
        start = at + 4;
      } else if ((header & 0xffff0000ffL) == ('$' | CRLF << 24) && isTwoDigits(first, second)) {
        length = 10 * first + second;
        start = at + 5;
      } else {
        break;
      }
      if (filled - start < length + 2 || Memory.getShort(base + start + length) != CRLF) {
        break;
      }
      in.addArgument(start, length);
      at = start + length + 2;
      left--;
    }
    if (left < argumentsLeft) {
      moveTo(at);
      argumentsLeft = left;
    }
  }

  private static boolean isTwoDigits(int first, int second) {
    return first >= 1 && first <= 9 && second >= 0 && second <= 9;
  }

  private boolean readAnyArguments(RequestBuffer in) {
    while (argumentsLeft > 0) {
      if (bulkLength == NONE && !readLength(in)) {
        return false;
      }
      long end = position + bulkLength + 2;
      if (end > in.filled()) {
        in.expect(end);
        return false;
      }
      in.addArgument(position, (int) bulkLength);
      canonical &= Memory.getShort(in.base() + end - 2) == CRLF;
      moveTo((int) end);
      bulkLength = NONE;
      argumentsLeft--;
    }
    return true;
  }

  private boolean readLength(RequestBuffer in) {
    int cr;
    long n;
    if (position < in.filled()
        && Memory.getByte(in.base() + position) == '$'
        && readShortHeader(in)) {
      cr = headerCr;
      n = headerValue;
    } else {
      cr = headerEnd(in, ProtocolError.BIG_LENGTH_LINE);
      if (cr < 0) {
        return false;
      }
      byte first = Memory.getByte(in.base() + position);
      if (first != '$') {
        in.error(ProtocolError.expectedDollar(first));
        return false;
      }
      n = number(in.base() + position + 1, in.base() + cr);
    }
    if (n < 0 || n == NOT_A_NUMBER || n > limits.maxBulkBytes()) {
      in.error(ProtocolError.INVALID_LENGTH);
      return false;
    }
    if (restricted && n > RequestLimits.UNAUTHENTICATED_BULK_BYTES) {
      in.error(ProtocolError.UNAUTHENTICATED_LENGTH);
      return false;
    }
    if (n > RequestLimits.COMMAND_BYTES_MAX - (long) cr) {
      in.error(ProtocolError.BUFFER_LIMIT);
      return false;
    }
    canonical &= Memory.getByte(in.base() + cr + 1) == '\n';
    moveTo(cr + 2);
    bulkLength = n;
    return true;
  }

  private boolean readInline(RequestBuffer in) {
    if (readsLog && Memory.getByte(in.base() + position) != '#') {
      in.error(ProtocolError.INLINE_IN_LOG);
      return false;
    }
    int newline = find(in, (byte) '\n', ProtocolError.BIG_INLINE);
    if (newline < 0) {
      return false;
    }
    if (readsLog) {
      moveTo(newline + 1);
      return true;
    }
    int end = newline;
    if (end > position && Memory.getByte(in.base() + end - 1) == '\r') {
      end--;
    }
    if (!inline.split(in, position, end)) {
      in.error(ProtocolError.UNBALANCED_QUOTES);
      return false;
    }
    moveTo(newline + 1);
    if (in.argumentCount() > in.completedArguments()) {
      in.endCommand(commandStart, 0, lookup, hashing);
    }
    return true;
  }

  /**
   * Fast path for a complete header line with up to nine digits. Returns false if the general
   * parser is needed.
   */
  private boolean readShortHeader(RequestBuffer in) {
    long base = in.base();
    int first = position + 1;
    // Do not scan the last received byte. Even if it is the header's CR, the header is incomplete
    // until one more byte arrives.
    int end = Math.min(in.filled() - 1, first + SHORT_DIGITS + 1);
    int value = 0;
    int at = first;
    int digit = 0;
    while (at < end) {
      digit = Memory.getByte(base + at) - '0';
      if (digit < 0 || digit > 9) {
        break;
      }
      value = value * 10 + digit;
      at++;
    }
    if (at >= end || digit != '\r' - '0') {
      return false;
    }
    int digits = at - first;
    if (digits == 0 || (digits > 1 && Memory.getByte(base + first) == '0')) {
      return false;
    }
    headerCr = at;
    headerValue = value;
    return true;
  }

  /**
   * Returns the position of the header line's CR, or -1 until both the CR and the next byte have
   * arrived.
   */
  private int headerEnd(RequestBuffer in, ProtocolError tooLong) {
    int cr = find(in, (byte) '\r', tooLong);
    return cr + 1 < in.filled() ? cr : -1;
  }

  /**
   * The position of the line terminator, or -1 if it has not arrived. Resumes the previous scan, so
   * a line that arrives byte by byte is scanned only once.
   */
  private int find(RequestBuffer in, byte wanted, ProtocolError tooLong) {
    long base = in.base();
    // Scan one byte past the limit, because Redis rejects a long line only after seeing that byte.
    int end = (int) Math.min(in.filled(), (long) position + RequestLimits.LINE_BYTES + 1);
    int i = Math.max(scanned, position);
    while (i < end) {
      byte b = Memory.getByte(base + i);
      if (b == wanted) {
        scanned = i;
        return i;
      }
      if (b == 0) {
        break;
      }
      i++;
    }
    scanned = i;
    if (in.filled() - position > RequestLimits.LINE_BYTES) {
      in.error(tooLong);
    }
    return -1;
  }

  private void moveTo(int next) {
    position = next;
    scanned = next;
  }

  private void expect(RequestBuffer in) {
    if (bulkLength != NONE) {
      in.expect(position + bulkLength + 2);
    }
  }

  /** Parses a canonical integer (no plus, spaces or leading zeros); else {@link #NOT_A_NUMBER}. */
  private static long number(long from, long to) {
    long digits = to - from;
    if (digits <= 0 || digits > 20) {
      return NOT_A_NUMBER;
    }
    boolean negative = Memory.getByte(from) == '-';
    long at = negative ? from + 1 : from;
    int first = at < to ? Memory.getByte(at) : 0;
    if (first == '0' && to - from == 1) {
      return 0;
    }
    if (first < '1' || first > '9' || to - at > 19) {
      return NOT_A_NUMBER;
    }
    long value = 0;
    for (; at < to; at++) {
      int digit = Memory.getByte(at) - '0';
      if (digit < 0 || digit > 9) {
        return NOT_A_NUMBER;
      }
      value = value * 10 + digit;
    }
    // The number has at most 19 digits, so it is below 2^64. If it exceeded Long.MAX_VALUE, the
    // value has therefore wrapped around to a negative number.
    if (negative) {
      return value < 0 && value != Long.MIN_VALUE ? NOT_A_NUMBER : -value;
    }
    return value < 0 ? NOT_A_NUMBER : value;
  }
}

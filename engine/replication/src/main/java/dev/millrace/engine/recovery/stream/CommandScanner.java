package dev.millrace.engine.recovery.stream;

import dev.millrace.engine.memory.Memory;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/**
 * Finds command and transaction boundaries in a replication stream, which contains only RESP arrays
 * of bulk strings. It interprets only MULTI and EXEC, so it accepts commands of any server version.
 * Input may arrive in pieces of any length; nothing is buffered.
 *
 * <p>Owned by: one thread.
 */
public final class CommandScanner {
  /** Why {@link #scan} returned. */
  public enum Found {
    COMMAND,
    /** The input ended mid-command. The next call continues the same command. */
    CUT_SHORT,
    /** The input is malformed. The scanner cannot be used further. */
    NO_COMMAND
  }

  /**
   * Receives each argument's start position. The position is relative to the input of the current
   * {@link #scan} call.
   */
  public interface Arguments {
    void found(int index, long position, int length);
  }

  private enum Expected {
    TYPE,
    FIRST_DIGIT,
    DIGIT_OR_CR,
    HEADER_LF,
    PAYLOAD,
    PAYLOAD_CR,
    PAYLOAD_LF
  }

  private static final int ARRAY_HEADER = -1;
  private static final int LOWER_CASE = 0x20;
  private static final long ALL_LOWER_CASE = 0x0101010101010101L * LOWER_CASE;
  private static final short CRLF = '\n' << Byte.SIZE | '\r';
  private static final int SHIFT_OF_LAST_CRLF = Long.SIZE - Short.SIZE;
  private static final ValueLayout.OfLong WORD = ValueLayout.JAVA_LONG_UNALIGNED;

  private final Arguments arguments;
  private Expected expected = Expected.TYPE;
  private int index = ARRAY_HEADER;
  private int count;
  private long number;
  private long position;
  private boolean inTransaction;

  /** The last eight bytes of the command's name, in lower case. */
  private long name;

  private int nameLength;

  public CommandScanner() {
    this((_, _, _) -> {});
  }

  public CommandScanner(Arguments arguments) {
    this.arguments = arguments;
  }

  /** Scans {@code bytes} from {@code from} to the end of the next command. */
  public Found scan(MemorySegment bytes, long from) {
    position = from;
    while (position < bytes.byteSize()) {
      if (expected == Expected.PAYLOAD) {
        skipPayload(bytes);
      } else if (!(expected == Expected.TYPE && skipWholeParts(bytes))
          && !accept(bytes.get(ValueLayout.JAVA_BYTE, position++))) {
        return Found.NO_COMMAND;
      } else if (index == count) {
        index = ARRAY_HEADER;
        inTransaction =
            inTransaction ? count > 1 || !isNamed("exec") : count == 1 && isNamed("multi");
        return Found.COMMAND;
      }
    }
    return Found.CUT_SHORT;
  }

  /**
   * The position where the last scan stopped. After {@link Found#COMMAND}, that is the end of the
   * command.
   */
  public long position() {
    return position;
  }

  /** How many arguments the command has, its name included. */
  public int count() {
    return count;
  }

  /** Whether the command has this name, which is in lower case and at most eight bytes long. */
  public boolean isNamed(String lowerCase) {
    if (nameLength != lowerCase.length()) {
      return false;
    }
    long wanted = 0;
    for (int i = 0; i < nameLength; i++) {
      wanted = wanted << Byte.SIZE | lowerCase.charAt(i);
    }
    return name == wanted;
  }

  /** Whether the scan is between a MULTI and its EXEC. */
  public boolean isInTransaction() {
    return inTransaction;
  }

  /**
   * The fast path: passes each header of up to five digits, and its payload, with one read each. It
   * leaves anything else, and the end of the input, to {@link #accept}. Returns whether it has
   * moved.
   */
  private boolean skipWholeParts(MemorySegment bytes) {
    long address = bytes.isNative() ? bytes.address() : 0;
    long last = bytes.byteSize() - Long.BYTES;
    long from = position;
    while (index != count && position <= last) {
      long header = word(bytes, address, position);
      int value = 0;
      int shift = Byte.SIZE;
      for (; shift < SHIFT_OF_LAST_CRLF && isDigit((byte) (header >>> shift)); shift += Byte.SIZE) {
        value = value * 10 + (byte) (header >>> shift) - '0';
      }
      if ((byte) header != (index == ARRAY_HEADER ? '*' : '$')
          || shift == Byte.SIZE
          || (short) (header >>> shift) != CRLF) {
        break;
      }
      long start = position + shift / Byte.SIZE + Short.BYTES;
      if (index == ARRAY_HEADER) {
        if (value == 0) {
          break;
        }
        count = value;
        position = start;
      } else {
        if (start + value > last || (short) word(bytes, address, start + value) != CRLF) {
          break;
        }
        if (index == 0) {
          nameLength = value;
          long letters = Long.reverseBytes(word(bytes, address, start) | ALL_LOWER_CASE);
          name = letters >>> (Long.SIZE - Byte.SIZE * Math.min(value, Long.BYTES));
        }
        arguments.found(index, start, value);
        position = start + value + Short.BYTES;
      }
      index++;
    }
    return position > from;
  }

  /** A read through the segment is many times slower until the JIT compiler has done its work. */
  private static long word(MemorySegment bytes, long address, long at) {
    return address == 0 ? bytes.get(WORD, at) : Memory.rawLong(address + at);
  }

  private static boolean isDigit(byte octet) {
    return octet >= '0' && octet <= '9';
  }

  private void skipPayload(MemorySegment bytes) {
    long end = Math.min(position + number, bytes.byteSize());
    for (long at = position; index == 0 && nameLength <= Long.BYTES && at < end; at++) {
      name = name << Byte.SIZE | bytes.get(ValueLayout.JAVA_BYTE, at) & 0xff | LOWER_CASE;
    }
    number -= end - position;
    position = end;
    expected = number == 0 ? Expected.PAYLOAD_CR : Expected.PAYLOAD;
  }

  /** Consumes one framing byte; returns false if it is invalid here. */
  private boolean accept(byte octet) {
    return switch (expected) {
      case TYPE -> next(Expected.FIRST_DIGIT, octet == (index == ARRAY_HEADER ? '*' : '$'));
      case FIRST_DIGIT -> digit(0, octet);
      case DIGIT_OR_CR -> octet == '\r' ? next(Expected.HEADER_LF, true) : digit(number, octet);
      case HEADER_LF -> octet == '\n' && endHeader();
      case PAYLOAD -> throw new IllegalStateException("payloads are skipped");
      case PAYLOAD_CR -> next(Expected.PAYLOAD_LF, octet == '\r');
      case PAYLOAD_LF -> {
        index++;
        yield next(Expected.TYPE, octet == '\n');
      }
    };
  }

  private boolean digit(long before, byte octet) {
    number = before * 10 + octet - '0';
    return next(Expected.DIGIT_OR_CR, isDigit(octet) && number <= Integer.MAX_VALUE);
  }

  private boolean endHeader() {
    if (index == ARRAY_HEADER) {
      count = (int) number;
      index = 0;
      return next(Expected.TYPE, count > 0);
    }
    if (index == 0) {
      name = 0;
      nameLength = (int) number;
    }
    arguments.found(index, position, (int) number);
    return next(Expected.PAYLOAD, true);
  }

  private boolean next(Expected next, boolean isValid) {
    expected = next;
    return isValid;
  }
}

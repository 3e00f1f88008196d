package dev.millrace.engine.protocol;

import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Loan;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.MemoryRefusedError;
import dev.millrace.engine.memory.RealText;
import dev.millrace.engine.memory.Staging;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Writes one client's RESP2 or RESP3 replies into pooled buffers. Buffers are held only until the
 * next {@link #flush}. One flush may carry the replies of several commands, and a push message may
 * be written between any two commands.
 *
 * <p>Strings are byte strings: each char is one byte (ISO-8859-1), as in {@link Request#text}.
 *
 * <p>Owned by: executor thread.
 */
public final class ReplyWriter extends ReplyChain {
  private static final byte[] NULL_BULK = ascii("$-1\r\n");
  private static final byte[] NULL_ARRAY = ascii("*-1\r\n");
  private static final byte[] NULL_RESP3 = ascii("_\r\n");
  private static final long OK = '+' | 'O' << 8 | 'K' << 16 | '\r' << 24 | (long) '\n' << 32;
  private static final int OK_BYTES = 5;
  private static final long QUEUED =
      Long.reverseBytes(ByteBuffer.wrap(ascii("QUEUED\r\n")).getLong());
  private static final int BULK_FRAME_BYTES = HEADER_BYTES + 2;

  /** Room for a 64-bit number with a sign and a decimal point. */
  private static final int FIXED_BYTES = 48;

  private final DoubleFormat doubles;
  private int protocol = 2;
  private long errors;
  private String lastError = "";
  private long partsFrom;

  public ReplyWriter(ReplyPool pool, ReplySink sink) {
    super(pool, sink);
    this.doubles = pool.doubles();
  }

  private static byte[] ascii(String s) {
    return s.getBytes(StandardCharsets.ISO_8859_1);
  }

  /** Sets the protocol version of what is written from now on: 2 or 3 (HELLO). */
  public void protocol(int version) {
    if (version != 2 && version != 3) {
      throw new IllegalArgumentException("RESP" + version);
    }
    protocol = version;
  }

  /** The protocol version, 2 or 3. */
  public int protocol() {
    return protocol;
  }

  /**
   * Encodes a reply in this writer's RESP version, without sending it. The returned bytes can be
   * passed to {@link #raw} later.
   */
  public byte[] encode(Consumer<ReplyWriter> reply) {
    ReplyWriter scratch = new ReplyWriter(pool, new DroppedReplies());
    scratch.protocol(protocol);
    reply.accept(scratch);
    ReplyBuffer first = Objects.requireNonNull(scratch.take());
    try {
      return first.chainToArray();
    } finally {
      first.discardChain();
    }
  }

  /** Writes {@code +OK}. */
  public void ok() {
    ensureRoom(Long.BYTES);
    Memory.putLong(at, OK);
    at += OK_BYTES;
  }

  /** Writes {@code +QUEUED}. */
  public void queued() {
    ensureRoom(1 + Long.BYTES);
    Memory.putByte(at, (byte) '+');
    Memory.putLong(at + 1, QUEUED);
    at += 1 + Long.BYTES;
  }

  /** Writes a simple string (status reply). */
  public void simple(String text) {
    line((byte) '+', text);
  }

  /** Writes an error. The text must begin with its code: {@code "ERR syntax error"}. */
  public void error(String codeAndText) {
    errors++;
    lastError = codeAndText;
    line((byte) '-', codeAndText);
  }

  /** The last error written, without the leading minus sign; empty if there was none. */
  public String lastError() {
    return lastError;
  }

  /** The number of errors written. Compare it before and after a command to detect a failure. */
  public long errors() {
    return errors;
  }

  public void integer(long value) {
    header((byte) ':', value);
  }

  /** Writes a bulk string copied from off-heap memory. */
  public void bulk(long address, long length) {
    expect(length + BULK_FRAME_BYTES);
    header((byte) '$', length);
    raw(address, length);
    crlf();
  }

  /** Like {@link #bulk(long, long)}, but frees the source on the way, as {@link Staging#move}. */
  public void bulkMoved(long address, long length) {
    expect(length + BULK_FRAME_BYTES);
    header((byte) '$', length);
    long kept = address;
    for (long at = address; at < address + length; ) {
      long step = Math.min(Staging.STEP_BYTES, address + length - at);
      raw(at, step);
      at += step;
      kept = Staging.discard(kept, at);
    }
    crlf();
  }

  /**
   * Writes a bulk string without copying the value. The {@link Loan} is returned once the reply is
   * sent or dropped.
   */
  public void bulk(Loan value, int length) {
    bulk(value, length, length);
  }

  /** Like {@link #bulk(Loan, int)}; each piece stops counting as output once it is sent. */
  public void bulk(Loan value, int length, int pieceBytes) {
    try {
      header((byte) '$', length);
      append(value, length, pieceBytes);
    } catch (MemoryRefusedError refused) {
      value.release();
      throw refused;
    }
    crlf();
  }

  public void bulk(byte[] value) {
    header((byte) '$', value.length);
    raw(value);
    crlf();
  }

  public void bulk(String value) {
    header((byte) '$', value.length());
    chars(value, false);
    crlf();
  }

  /** Writes a number's decimal digits as a bulk string. */
  public void bulkInteger(long value) {
    header((byte) '$', Decimal.length(value));
    ensureRoom(HEADER_BYTES);
    at = Decimal.write(at, value);
    crlf();
  }

  /** Writes a stream entry ID as a bulk string: two unsigned numbers separated by a hyphen. */
  public void bulkId(long millis, long sequence) {
    header((byte) '$', Decimal.unsignedLength(millis) + 1L + Decimal.unsignedLength(sequence));
    ensureRoom(2 * HEADER_BYTES);
    at = Decimal.writeUnsigned(at, millis);
    put((byte) '-');
    at = Decimal.writeUnsigned(at, sequence);
    crlf();
  }

  public void nullBulk() {
    raw(protocol == 2 ? NULL_BULK : NULL_RESP3);
  }

  public void nullArray() {
    raw(protocol == 2 ? NULL_ARRAY : NULL_RESP3);
  }

  /** Writes an array header. The caller then writes the elements. */
  public void array(long elements) {
    header((byte) '*', elements);
  }

  /** Writes a map header (a flat array in RESP2). The caller then writes each key and value. */
  public void map(long entries) {
    header(protocol == 2 ? (byte) '*' : (byte) '%', protocol == 2 ? entries * 2 : entries);
  }

  /** Writes a set header (an array in RESP2). */
  public void set(long elements) {
    header(protocol == 2 ? (byte) '*' : (byte) '~', elements);
  }

  /** Writes a push message header (an array in RESP2). */
  public void push(long elements) {
    header(protocol == 2 ? (byte) '*' : (byte) '>', elements);
  }

  /**
   * Writes an attribute header. The caller then writes the key-value pairs and the reply. RESP3
   * only.
   */
  public void attribute(long entries) {
    assert protocol == 3 : "RESP2 has no attributes";
    header((byte) '|', entries);
  }

  /** Writes a double in the server's {@link DoubleFormat} (a bulk string in RESP2). */
  public void doubleValue(double value) {
    if (protocol == 2) {
      bulkDouble(value);
      return;
    }
    ensureRoom(HEADER_BYTES + DoubleFormat.MAX_LENGTH);
    put((byte) ',');
    at += doubles.write(value, at);
    crlf();
  }

  /** Writes a double as a bulk string, even in RESP3. */
  public void bulkDouble(double value) {
    ensureRoom(HEADER_BYTES + DoubleFormat.MAX_LENGTH);
    bulkWritten(doubles.write(value, at + 5));
  }

  /** Writes a double as a bulk string with a fixed number of decimal places, at most 19. */
  public void bulkFixed(double value, int decimals) {
    ensureRoom(HEADER_BYTES + FIXED_BYTES);
    int length = RealText.writeFixed(value, decimals, false, at + 5);
    bulkWritten(length);
  }

  /**
   * Writes a double with up to {@code decimals} decimal places and no trailing zeros (a bulk string
   * in RESP2). If the server's double format is {@link DoubleFormat#SHORTEST}, ignores {@code
   * decimals} and calls {@link #doubleValue}.
   */
  public void shortDouble(double value, int decimals) {
    if (doubles == DoubleFormat.SHORTEST) {
      doubleValue(value);
      return;
    }
    ensureRoom(HEADER_BYTES + FIXED_BYTES);
    if (protocol == 2) {
      bulkWritten(RealText.writeFixed(value, decimals, true, at + 5));
      return;
    }
    put((byte) ',');
    at += RealText.writeFixed(value, decimals, true, at);
    crlf();
  }

  /**
   * Completes a bulk string by adding its header and the final CRLF. The caller has already written
   * the text at {@code at + 5}, which leaves room for a header such as {@code $12\r\n}. If the
   * length has only one digit, the text is moved back by one byte.
   */
  private void bulkWritten(int length) {
    long text = writeHeader(at, (byte) '$', length);
    if (text != at + 5) {
      Memory.copy(at + 5, text, length);
    }
    at = text + length;
    crlf();
  }

  /** Writes a preformatted double, such as INCRBYFLOAT's long double (a bulk string in RESP2). */
  public void doubleText(byte[] digits) {
    number(digits);
  }

  public void bool(boolean value) {
    if (protocol == 2) {
      integer(value ? 1 : 0);
    } else {
      ensureRoom(4);
      put((byte) '#');
      put(value ? (byte) 't' : (byte) 'f');
      crlf();
    }
  }

  /** Writes an integer of any size (a bulk string in RESP2). */
  public void bigNumber(String digits) {
    if (protocol == 2) {
      bulk(digits);
    } else {
      line((byte) '(', digits);
    }
  }

  /**
   * Writes a verbatim string with a three-letter format such as {@code txt} (a bulk string in
   * RESP2).
   */
  public void verbatim(String format, byte[] text) {
    verbatim(format, text, text.length);
  }

  /** Like {@link #verbatim(String, byte[])}, for the start of an array. */
  public void verbatim(String format, byte[] text, int length) {
    assert format.length() == 3;
    if (protocol == 2) {
      header((byte) '$', length);
    } else {
      header((byte) '=', length + 4L);
      chars(format + ':', false);
    }
    raw(text, length);
    crlf();
  }

  /**
   * Starts a verbatim string whose length is not known yet. Append its text with {@link #part}, and
   * finish it with {@link #endVerbatim}.
   */
  public void beginVerbatim(String format) {
    begin();
    partsFrom = bytesPending();
    if (protocol == 3) {
      chars(format + ':', false);
    }
  }

  /** Appends to the open verbatim string. */
  public void part(String text) {
    chars(text, false);
  }

  /** Ends the open verbatim string. */
  public void endVerbatim() {
    end(protocol == 2 ? (byte) '$' : (byte) '=', bytesPending() - partsFrom);
    crlf();
  }

  /**
   * Begins a collection whose length is known only at its end: write the elements, then one of
   * {@link #endArray}, {@link #endMap}, {@link #endSet}. May be nested.
   */
  public void begin() {
    openGap();
  }

  /** Ends the innermost open collection as an array of that many elements. */
  public void endArray(long elements) {
    end((byte) '*', elements);
  }

  /** Ends the innermost open collection as a map of that many entries. */
  public void endMap(long entries) {
    end(protocol == 2 ? (byte) '*' : (byte) '%', protocol == 2 ? entries * 2 : entries);
  }

  /** Ends the innermost open collection as a set. */
  public void endSet(long elements) {
    end(protocol == 2 ? (byte) '*' : (byte) '~', elements);
  }

  /** Writes the header into the gap that {@link #begin} left. */
  private void end(byte type, long n) {
    closeGap(isOverflowed() ? 0 : writeHeader(gap(), type, n));
  }

  private void number(byte[] text) {
    if (protocol == 2) {
      bulk(text);
    } else {
      ensureRoom(1);
      put((byte) ',');
      raw(text);
      crlf();
    }
  }

  private void line(byte type, String text) {
    ensureRoom(1);
    put(type);
    chars(text, true);
    crlf();
  }

  private void header(byte type, long n) {
    ensureRoom(HEADER_BYTES);
    at = writeHeader(at, type, n);
  }

  private static long writeHeader(long to, byte type, long n) {
    Memory.putByte(to, type);
    long end = Decimal.write(to + 1, n);
    Memory.putShort(end, (short) ('\n' << 8 | '\r'));
    return end + 2;
  }

  /**
   * Writes one byte per char. With {@code oneLine}, replaces CR and LF with spaces, as Redis does.
   */
  private void chars(String text, boolean oneLine) {
    int n = text.length();
    int i = 0;
    while (i < n) {
      int stop = i + (int) Math.min(n - i, spaceFor(n - i));
      long origin = at - i;
      for (; i < stop; i++) {
        char c = text.charAt(i);
        boolean lineBreak = oneLine && (c == '\r' || c == '\n');
        Memory.putByte(origin + i, lineBreak ? (byte) ' ' : c > 0xff ? (byte) '?' : (byte) c);
      }
      at = origin + stop;
    }
  }

  private void crlf() {
    ensureRoom(2);
    Memory.putShort(at, (short) ('\n' << 8 | '\r'));
    at += 2;
  }
}

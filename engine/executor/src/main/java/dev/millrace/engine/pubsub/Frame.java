package dev.millrace.engine.pubsub;

import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.Staging;
import java.nio.charset.StandardCharsets;

/**
 * A push message that is RESP-encoded once and then copied to every recipient. Its RESP2 and RESP3
 * forms differ only in the first byte, which {@link #protocol} sets.
 *
 * <p>Owned by: executor thread.
 */
public final class Frame implements AutoCloseable {
  private static final int BYTES = 4096;
  private static final int BYTES_KEPT = 1 << 20;
  private static final int HEADER_BYTES = 24;

  private Region region = new Region(BYTES);
  private long used;

  /** Begins a message of that many elements. */
  public Frame begin(int elements) {
    done();
    header((byte) '>', elements);
    return this;
  }

  /** Starts a raw fragment without a message header. */
  public Frame beginPart() {
    done();
    return this;
  }

  /** Empties the frame, and frees its memory if it has grown large. */
  public void done() {
    if (region.bytes() > BYTES_KEPT) {
      region = region.exchange(BYTES);
    }
    used = 0;
  }

  /** Switches the message to RESP2 or RESP3. */
  public Frame protocol(int version) {
    Memory.putByte(region.address(), version == 2 ? (byte) '*' : (byte) '>');
    return this;
  }

  public long address() {
    return region.address();
  }

  public long bytes() {
    return used;
  }

  /** Appends the header of a nested array. */
  public Frame array(int elements) {
    header((byte) '*', elements);
    return this;
  }

  public Frame bulk(long from, long length) {
    header((byte) '$', length);
    raw(from, length);
    return lineEnd();
  }

  /** Appends a bulk string, one byte per char. */
  public Frame bulk(String text) {
    header((byte) '$', text.length());
    raw(text);
    return lineEnd();
  }

  public Frame bulk(byte[] value) {
    header((byte) '$', value.length);
    return raw(value).lineEnd();
  }

  /** Appends a null bulk string in the given protocol version. */
  public Frame nullBulk(int version) {
    raw(version == 2 ? "$-1" : "_");
    return lineEnd();
  }

  public Frame integer(long value) {
    header((byte) ':', value);
    return this;
  }

  /** Appends raw off-heap bytes. */
  public Frame raw(long from, long length) {
    reserve(length);
    Memory.copy(from, region.address() + used, length);
    used += length;
    return this;
  }

  /** Appends raw bytes. */
  public Frame raw(byte[] value) {
    reserve(value.length);
    Memory.put(region.address() + used, value, 0, value.length);
    used += value.length;
    return this;
  }

  /** Appends raw characters, one byte each. */
  public Frame raw(String text) {
    reserve(text.length());
    for (int i = 0; i < text.length(); i++) {
      Memory.putByte(region.address() + used + i, (byte) text.charAt(i));
    }
    used += text.length();
    return this;
  }

  /** Appends one raw byte. */
  public Frame raw(int value) {
    reserve(1);
    Memory.putByte(region.address() + used, (byte) value);
    used++;
    return this;
  }

  /** Appends a number's decimal digits, without RESP framing. */
  public Frame digits(long value) {
    reserve(HEADER_BYTES);
    used += Decimal.format(value, region.address() + used);
    return this;
  }

  /** Appends CRLF. */
  public Frame lineEnd() {
    return raw('\r').raw('\n');
  }

  private void header(byte kind, long value) {
    reserve(HEADER_BYTES);
    Memory.putByte(region.address() + used, kind);
    used++;
    used += Decimal.format(value, region.address() + used);
    lineEnd();
  }

  private void reserve(long bytes) {
    long needed = used + bytes;
    if (needed <= region.bytes()) {
      return;
    }
    Region larger = new Region(Math.max(needed, region.bytes() * 2));
    Staging.move(region.address(), larger.address(), used);
    region.close();
    region = larger;
  }

  /** The bytes so far, for tests. */
  String text() {
    return new String(
        Memory.bytes(region.address(), Math.toIntExact(used)), StandardCharsets.ISO_8859_1);
  }

  @Override
  public void close() {
    region.close();
  }
}

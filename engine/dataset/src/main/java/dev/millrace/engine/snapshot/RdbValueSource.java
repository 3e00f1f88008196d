package dev.millrace.engine.snapshot;

import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.struct.ShortBackLengths;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads the parts of a value from RDB input. Throws {@link RdbFormatException} on corruption.
 *
 * <p>Owned by: the reader's thread.
 */
final class RdbValueSource implements ValueSource {
  private static final String WHAT = "a value";

  /**
   * The bytes that introduce a value annotation in an RDB file: the aux opcode, the name length and
   * the name.
   */
  private static final byte[] ANNOTATION_HEAD =
      ByteBuffer.allocate(2 + RdbFormat.AUX_ANNOTATION.length())
          .put((byte) RdbFormat.OPCODE_AUX)
          .put((byte) RdbFormat.AUX_ANNOTATION.length())
          .put(RdbFormat.AUX_ANNOTATION.getBytes(StandardCharsets.US_ASCII))
          .array();

  /**
   * The maximum total size of hash templates. They are kept on the Java heap, and few are expected.
   */
  private static final long TEMPLATE_BYTES_MAX = 64 << 20;

  private static final int TEMPLATE_FIELD_BYTES = 32;

  private final RdbInput in;
  private final GrowingBuffer holder;
  private final boolean untrusted;
  private final Map<Long, byte[][]> templates = new HashMap<>();
  private long templateBytes;
  private long address;
  private long bytes;
  private boolean hasWidened;

  /**
   * Creates a source that reads from the given RDB input.
   *
   * @param holder receives the strings that cannot be used directly from the input buffer, such as
   *     compressed ones
   * @param untrusted whether the input comes from a client
   */
  RdbValueSource(RdbInput in, GrowingBuffer holder, boolean untrusted) {
    this.in = in;
    this.holder = holder;
    this.untrusted = untrusted;
  }

  @Override
  public long length() throws IOException {
    return in.readLength(WHAT);
  }

  @Override
  public long number() throws IOException {
    return in.readNumber(WHAT);
  }

  @Override
  public void string() throws IOException {
    if (in.readString(holder, WHAT)) {
      holder.clear();
      address = holder.extend(Decimal.MAX_LENGTH);
      bytes = Decimal.format(in.integer(), address);
    } else {
      address = in.stringAddress();
      bytes = in.stringLength();
    }
  }

  @Override
  public void widenBackLengths() {
    // The string may be in the holder, which moves when it grows.
    try (Region copy = new Region(1 + ShortBackLengths.widenedBytesMax(bytes))) {
      bytes = ShortBackLengths.widen(address, bytes, copy.address());
      holder.clear();
      holder.append(copy.address(), bytes);
      address = holder.address();
      hasWidened = true;
    }
  }

  /** Whether a listpack was converted since the last call. */
  boolean takeWidened() {
    boolean result = hasWidened;
    hasWidened = false;
    return result;
  }

  @Override
  public long address() {
    return address;
  }

  @Override
  public long bytes() {
    return bytes;
  }

  @Override
  public long eightBytes() throws IOException {
    return in.readLong(WHAT);
  }

  @Override
  public int oneByte() throws IOException {
    return in.readByte(WHAT);
  }

  @Override
  public boolean annotation() throws IOException {
    // Check whether Millrace-specific metadata follows the value. Untrusted input is a DUMP
    // payload, where the metadata starts with ANNOTATION_MARK. Other trailing bytes in a payload
    // are ignored, as in Redis.
    boolean follows =
        untrusted
            ? in.buffered() >= Long.BYTES && eightBytes() == PayloadSink.ANNOTATION_MARK
            : in.skipIfNext(ANNOTATION_HEAD, "the opcode after a value");
    if (follows) {
      string();
    }
    return follows;
  }

  @Override
  public boolean isUntrusted() {
    return untrusted;
  }

  /** Reads a hash template: a list of field names that later hashes reference by ID. */
  void readTemplate() throws IOException {
    long at = in.offset();
    long id = length();
    List<byte[]> fields = new ArrayList<>();
    for (long left = length(); left > 0; left--) {
      string();
      templateBytes += TEMPLATE_FIELD_BYTES + bytes;
      if (templateBytes > TEMPLATE_BYTES_MAX) {
        throw new RdbFormatException("more than 64 MiB of hash templates", at);
      }
      fields.add(Memory.bytes(address, (int) bytes));
    }
    holder.clear();
    templates.put(id, fields.toArray(byte[][]::new));
  }

  @Override
  public byte[][] template(long id) throws ValueFormatException {
    byte[][] fields = templates.get(id);
    if (fields == null) {
      throw new ValueFormatException("unknown hash template " + id);
    }
    return fields;
  }
}

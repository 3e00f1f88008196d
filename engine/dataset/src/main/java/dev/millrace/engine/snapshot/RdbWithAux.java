package dev.millrace.engine.snapshot;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * A channel that inserts aux fields into the RDB passing through it. The stored checksum is
 * adjusted rather than recomputed, so a corrupt RDB still fails its checksum.
 *
 * <p>Owned by: the reading thread.
 */
public final class RdbWithAux implements ReadableByteChannel {

  private enum Stage {
    MAGIC,
    BODY,
    END
  }

  /** Length of the RDB header: the magic string and the version. */
  private static final int HEAD_BYTES = 9;

  /** Length of the RDB trailer: the EOF opcode and the checksum. */
  private static final int TAIL_BYTES = 1 + Long.BYTES;

  private static final byte[] ZEROS = new byte[64 << 10];

  private final ReadableByteChannel from;
  private final byte[] fields;
  private final ByteBuffer buffer =
      ByteBuffer.allocate(ZEROS.length).order(ByteOrder.LITTLE_ENDIAN).limit(0);
  private Stage stage = Stage.MAGIC;

  // The correction for the RDB's stored checksum: CRC(original bytes) XOR CRC(bytes with the aux
  // field inserted). After the aux field, both inputs are identical. A CRC is linear, so each
  // further byte updates this value as if the byte were zero.
  private long difference;
  private int headLeft;

  /**
   * Each name and value must be shorter than 16 KiB. The source channel must contain nothing after
   * the RDB.
   */
  public RdbWithAux(ReadableByteChannel from, Map<String, String> auxFields) {
    this.from = from;
    StringBuilder encoded = new StringBuilder();
    auxFields.forEach((name, value) ->
        encoded
            .append((char) RdbFormat.OPCODE_AUX)
            .append(rdbString(name))
            .append(rdbString(value)));
    this.fields = encoded.toString().getBytes(StandardCharsets.ISO_8859_1);
  }

  private static String rdbString(String text) {
    int length = text.length();
    if (length >= 1 << 14) {
      throw new IllegalArgumentException("an aux field of " + length + " bytes");
    }
    return (length < 1 << 6
            ? "%c".formatted(length)
            : "%c%c".formatted(0x40 | length >> 8, length & 0xff))
        + text;
  }

  @Override
  public int read(ByteBuffer into) throws IOException {
    while (stage != Stage.END && buffer.remaining() <= headLeft + TAIL_BYTES) {
      fill();
    }
    if (!buffer.hasRemaining()) {
      return -1;
    }
    int bytes =
        Math.min(into.remaining(), buffer.remaining() - (stage == Stage.END ? 0 : TAIL_BYTES));
    into.put(buffer.array(), buffer.position(), bytes);
    buffer.position(buffer.position() + bytes);
    difference = Crc64.update(difference, ZEROS, 0, Math.max(0, bytes - headLeft));
    headLeft = Math.max(0, headLeft - bytes);
    return bytes;
  }

  private void fill() throws IOException {
    buffer.compact().limit(stage == Stage.MAGIC ? HEAD_BYTES : buffer.capacity());
    if (from.read(buffer) < 0) {
      stage = Stage.END;
      correctChecksum(buffer.position() - Long.BYTES);
    } else if (stage == Stage.MAGIC && !buffer.hasRemaining()) {
      stage = Stage.BODY;
      long headerCrc = Crc64.update(Crc64.EMPTY, buffer.array(), 0, HEAD_BYTES);
      difference = headerCrc ^ Crc64.update(headerCrc, fields, 0, fields.length);
      headLeft = buffer.limit(buffer.capacity()).put(fields).position();
    }
    buffer.flip();
  }

  /**
   * Adjusts the stored checksum, unless it is zero (checksums disabled) or the RDB is truncated.
   */
  private void correctChecksum(int at) {
    if (at > headLeft
        && buffer.get(at - 1) == (byte) RdbFormat.OPCODE_EOF
        && buffer.getLong(at) != 0) {
      buffer.putLong(at, buffer.getLong(at) ^ Crc64.update(difference, ZEROS, 0, 1));
    }
  }

  @Override
  public boolean isOpen() {
    return from.isOpen();
  }

  @Override
  public void close() throws IOException {
    from.close();
  }
}

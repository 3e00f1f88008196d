package dev.millrace.engine.value;

import dev.millrace.engine.memory.Memory;

/**
 * Iterates over a zipmap, the compact encoding of hashes in RDB files of Redis 2.4 and earlier. The
 * input is untrusted: {@link #next} throws on corruption and never reads out of bounds. The caller
 * must check for duplicate fields.
 *
 * <pre>
 * count (1, 254 and more: unknown)  { field length, field, value length, spare (1), value, spare bytes }...  255
 *
 * length    1 byte up to 253, or 254 and 4 bytes, little-endian
 * </pre>
 *
 * <p>Owned by: one thread.
 */
public final class ZipmapReader {
  private static final int END = 0xff;
  private static final int LONG_LENGTH = 0xfe;
  private static final int COUNT_UNKNOWN = 0xfe;

  private long start;
  private long limit;
  private long position;
  private long read;
  private long fieldAddress;
  private int fieldLength;
  private long valueAddress;
  private int valueLength;

  /** Starts reading a zipmap, whose memory must stay valid while it is read. */
  public void open(long zipmap, long bytes) throws ValueFormatException {
    if (bytes < 2 || (Memory.getByte(zipmap + bytes - 1) & 0xff) != END) {
      throw corrupt();
    }
    start = zipmap;
    limit = zipmap + bytes - 1;
    position = zipmap + 1;
    read = 0;
  }

  /** Advances to the next field. At the end, validates the count and returns false. */
  public boolean next() throws ValueFormatException {
    if (position == limit) {
      int count = Memory.getByte(start) & 0xff;
      if (count < COUNT_UNKNOWN && count != read) {
        throw corrupt();
      }
      return false;
    }
    fieldLength = (int) length();
    fieldAddress = take(fieldLength);
    valueLength = (int) length();
    int spare = Memory.getByte(take(1)) & 0xff;
    valueAddress = take(valueLength);
    take(spare);
    read++;
    return true;
  }

  public long fieldAddress() {
    return fieldAddress;
  }

  public int fieldLength() {
    return fieldLength;
  }

  public long valueAddress() {
    return valueAddress;
  }

  public int valueLength() {
    return valueLength;
  }

  /** Reads a length and checks it against the remaining input. */
  private long length() throws ValueFormatException {
    long length = Memory.getByte(take(1)) & 0xff;
    if (length == LONG_LENGTH) {
      length = Integer.toUnsignedLong(Memory.getInt(take(Integer.BYTES)));
    } else if (length == END) {
      throw corrupt();
    }
    if (length > limit - position) {
      throw corrupt();
    }
    return length;
  }

  private long take(long bytes) throws ValueFormatException {
    if (bytes > limit - position) {
      throw corrupt();
    }
    long at = position;
    position += bytes;
    return at;
  }

  private static ValueFormatException corrupt() {
    return new ValueFormatException("a corrupt zipmap");
  }
}

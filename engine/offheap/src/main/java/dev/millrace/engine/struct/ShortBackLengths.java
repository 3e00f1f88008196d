package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Memory;

/**
 * Converts the listpacks of Redis 8.8 to 8.10 and Valkey 9.1.0 to 9.1.2. Where a back length fills
 * two or more 7-bit groups with ones, they leave out the zero byte that all other releases put
 * first:
 *
 * <pre>
 *   a string of 16,378 bytes ends with   7F FF   instead of   00 FF FF
 * </pre>
 *
 * <p>Stateless and thread-safe.
 */
public final class ShortBackLengths {
  private static final int STRING_HEAD_BYTES = 5;
  private static final int SMALLEST = 16_383;

  private ShortBackLengths() {}

  /** The room that {@link #widen} needs. */
  public static long widenedBytesMax(long bytes) {
    return bytes + bytes / SMALLEST;
  }

  /**
   * Copies untrusted bytes, and gives each short back length its zero. The copy still needs {@link
   * ListpackValidation}.
   *
   * @return the length of the copy, or 0 if the bytes are not a listpack
   */
  public static long widen(long lp, long bytes, long to) {
    if (!ListpackValidation.hasBounds(lp, bytes)) {
      return 0;
    }
    int end = Listpack.end(lp);
    int copied = 0;
    long added = 0;
    for (int pos = Listpack.HEADER_BYTES; pos != end; ) {
      int length = ListpackValidation.validElementBytes(lp, pos, end);
      if (length == 0) {
        if (!mayBeShort(lp + pos, end - pos)) {
          return 0;
        }
        int back = pos + Listpack.encodingBytes(lp + pos);
        Memory.copy(lp + copied, to + copied + added, back - copied);
        Memory.putByte(to + back + added++, (byte) 0);
        Memory.putByte(to + back + added, (byte) (Memory.getByte(lp + back) ^ 0x80));
        copied = back + 1;
        length = Listpack.elementBytes(lp, pos) - 1;
      }
      pos += length;
    }
    Memory.copy(lp + copied, to + copied + added, bytes - copied);
    Memory.putInt(to, (int) (bytes + added));
    return bytes + added;
  }

  /** Whether a string of one of the three sizes begins here, and fits in the short form. */
  private static boolean mayBeShort(long at, int room) {
    if (room < STRING_HEAD_BYTES || (Memory.getByte(at) & 0xFF) != Listpack.STRING_32) {
      return false;
    }
    int bytes = Listpack.encodingBytes(at);
    return (bytes == SMALLEST || bytes == 2_097_151 || bytes == 268_435_455)
        && bytes + Listpack.backBytes(bytes) - 1 <= room;
  }
}

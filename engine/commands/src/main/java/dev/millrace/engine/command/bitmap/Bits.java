package dev.millrace.engine.command.bitmap;

import dev.millrace.engine.memory.Memory;

/**
 * Counts and finds bits in memory, eight bytes at a time. Bit 0 is the most significant bit of the
 * first byte. Stateless and thread-safe.
 */
final class Bits {
  private static final int BLOCK_WORDS = 256;
  private static final int BLOCK_BYTES = BLOCK_WORDS * Long.BYTES;

  private Bits() {}

  /** How many bits are set in a range of bytes. */
  static long count(long address, long bytes) {
    long count = 0;
    long at = address;
    long end = address + bytes;
    for (; end - at >= 32; at += 32) {
      count +=
          Long.bitCount(Memory.getLong(at))
              + Long.bitCount(Memory.getLong(at + 8))
              + Long.bitCount(Memory.getLong(at + 16))
              + Long.bitCount(Memory.getLong(at + 24));
    }
    for (; end - at >= 8; at += 8) {
      count += Long.bitCount(Memory.getLong(at));
    }
    for (; at < end; at++) {
      count += Integer.bitCount(Memory.getByte(at) & 0xff);
    }
    return count;
  }

  /** Counts the set bits from {@code first} to {@code last}, inclusive. */
  static long count(long address, long first, long last) {
    long firstByte = first >>> 3;
    long lastByte = last >>> 3;
    long count = count(address + firstByte, lastByte - firstByte + 1);
    int before = (Memory.getByte(address + firstByte) & 0xff) >>> (8 - (int) (first & 7));
    int after = (Memory.getByte(address + lastByte) << ((int) (last & 7) + 1)) & 0xff;
    return count - Integer.bitCount(before) - Integer.bitCount(after);
  }

  /**
   * Position of the first bit equal to {@code bit} from {@code first} to {@code last}, inclusive;
   * -1 if there is none.
   */
  static long find(long address, long first, long last, int bit) {
    long skipped = bit == 1 ? 0 : -1;
    long lastByte = last >>> 3;
    long at = first >>> 3;
    // Mask the bits of the first byte that precede the range, so that they cannot match.
    int head = 0xff00 >>> (int) (first & 7) & 0xff;
    int current = Memory.getByte(address + at) & 0xff;
    current = bit == 1 ? current & ~head : current | head;
    while (current == (skipped & 0xff)) {
      at = skipWords(address + at + 1, address + lastByte + 1, skipped) - address;
      if (at > lastByte) {
        return -1;
      }
      current = Memory.getByte(address + at) & 0xff;
    }
    int wanted = bit == 1 ? current : ~current & 0xff;
    long position = (at << 3) + Integer.numberOfLeadingZeros(wanted << 24);
    return position <= last ? position : -1;
  }

  /** Skips the words that equal {@code skipped}, and returns the address after them. */
  private static long skipWords(long from, long end, long skipped) {
    long at = from;
    // Words first, so that a search in a dense bitmap does not read a whole block.
    for (int words = 1; end - at >= Long.BYTES && Memory.getLong(at) == skipped; words++) {
      at += Long.BYTES;
      while (words == BLOCK_WORDS && end - at >= BLOCK_BYTES && isBlockOf(at, skipped)) {
        at += BLOCK_BYTES;
      }
    }
    return at;
  }

  /** The JIT compiler vectorizes this loop, because it has no early exit. */
  private static boolean isBlockOf(long address, long word) {
    long differences = 0;
    for (int i = 0; i < BLOCK_WORDS; i++) {
      differences |= Memory.getLong(address + 8L * i) ^ word;
    }
    return differences == 0;
  }

  /**
   * Reads a bit field of up to 64 bits as an unsigned number. Bits beyond the string's end are 0.
   */
  static long field(long address, long length, long offset, int bits) {
    long value = 0;
    long at = offset;
    for (int left = bits; left > 0; ) {
      int inByte = 8 - (int) (at & 7);
      int taken = Math.min(inByte, left);
      int octet = at >>> 3 < length ? Memory.getByte(address + (at >>> 3)) & 0xff : 0;
      value = value << taken | ((octet >>> (inByte - taken)) & ((1 << taken) - 1));
      at += taken;
      left -= taken;
    }
    return value;
  }

  /** Writes the low bits of {@code value} to a field. */
  static void putField(long address, long offset, int bits, long value) {
    long at = offset;
    for (int left = bits; left > 0; ) {
      int inByte = 8 - (int) (at & 7);
      int taken = Math.min(inByte, left);
      int shift = inByte - taken;
      int mask = ((1 << taken) - 1) << shift;
      int part = (int) (value >>> (left - taken)) << shift & mask;
      long place = address + (at >>> 3);
      Memory.putByte(place, (byte) ((Memory.getByte(place) & ~mask) | part));
      at += taken;
      left -= taken;
    }
  }
}

package dev.millrace.engine.memory;

/**
 * CRC-16/XMODEM, used for cluster hash slots: polynomial 0x1021, initial value 0, most significant
 * bit first.
 *
 * <p>Uses slicing-by-8: a CRC is linear, so eight independent table lookups process eight bytes per
 * step.
 *
 * <p>Thread-safe.
 */
final class Crc16 {
  private static final int POLYNOMIAL = 0x1021;
  private static final int CRC_SHIFT = Long.SIZE - Short.SIZE;

  /** Entry {@code 256 * n + b} is the CRC of byte {@code b} followed by {@code n} zero bytes. */
  private static final char[] TABLES = tables();

  private Crc16() {}

  private static char[] tables() {
    char[] tables = new char[Long.BYTES << 8];
    for (int b = 0; b < 256; b++) {
      int crc = b << 8;
      for (int bit = 0; bit < Byte.SIZE; bit++) {
        crc = (crc & 0x8000) == 0 ? crc << 1 : crc << 1 ^ POLYNOMIAL;
      }
      tables[b] = (char) crc;
    }
    for (int i = 256; i < tables.length; i++) {
      char before = tables[i - 256];
      tables[i] = (char) (before << 8 ^ tables[before >>> 8]);
    }
    return tables;
  }

  static int of(long address, long length) {
    if (length == 0) {
      return 0;
    }
    // Process the first 1 to 8 bytes separately, so that the rest is a whole number of 8-byte
    // words. They are padded with leading zeros, which do not change this CRC.
    long wholeWords = length - 1 & -Long.BYTES;
    long end = address + length;
    int crc = ofWord(beginning(address, length, (int) (length - wholeWords)));
    for (long at = end - wholeWords; at < end; at += Long.BYTES) {
      crc = ofWord(Long.reverseBytes(Memory.getLong(at)) ^ (long) crc << CRC_SHIFT);
    }
    return crc;
  }

  /** Reads the first one to eight bytes as a big-endian number. */
  private static long beginning(long address, long length, int bytes) {
    if (length >= Long.BYTES) {
      return Long.reverseBytes(Memory.getLong(address)) >>> Long.SIZE - Byte.SIZE * bytes;
    }
    long word = 0;
    for (int i = 0; i < bytes; i++) {
      word = word << Byte.SIZE | Memory.getByte(address + i) & 0xff;
    }
    return word;
  }

  private static int ofWord(long word) {
    return TABLES[(int) word & 0xff]
        ^ TABLES[0x100 + ((int) (word >>> 8) & 0xff)]
        ^ TABLES[0x200 + ((int) (word >>> 16) & 0xff)]
        ^ TABLES[0x300 + ((int) (word >>> 24) & 0xff)]
        ^ TABLES[0x400 + ((int) (word >>> 32) & 0xff)]
        ^ TABLES[0x500 + ((int) (word >>> 40) & 0xff)]
        ^ TABLES[0x600 + ((int) (word >>> 48) & 0xff)]
        ^ TABLES[0x700 + (int) (word >>> 56)];
  }
}

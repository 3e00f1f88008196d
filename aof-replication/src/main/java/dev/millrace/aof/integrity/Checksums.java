package dev.millrace.aof.integrity;

import dev.millrace.aof.files.SegmentFile;
import java.io.EOFException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** CRC32C over files and mapped memory, using the JDK's hardware-accelerated implementation. */
public final class Checksums {
  // ByteBuffer sizes are limited to int.
  private static final long PIECE_BYTES = 1L << 30;

  // Read in chunks that fit the CPU cache; mmap would cost a page fault per page.
  private static final int READ_BYTES = 256 << 10;

  // The CRC32C polynomial in reversed bit order: the highest bit is x^0, and the x^32 term is
  // omitted.
  private static final int POLYNOMIAL = 0x82F63B78;

  /** Lookup table: entry i is x^(8 · 2^i), the factor that advances a checksum over 2^i bytes. */
  private static final int[] SHIFT_FACTORS = new int[Long.SIZE - 1];

  static {
    int power = 1 << 31 - 8;
    for (int i = 0; i < SHIFT_FACTORS.length; i++) {
      SHIFT_FACTORS[i] = power;
      power = product(power, power);
    }
  }

  private Checksums() {}

  /** Returns the checksum of two adjacent byte ranges together, given the checksum of each. */
  public static int combine(int first, int second, long secondBytes) {
    int moved = first;
    for (long left = secondBytes; left != 0; left &= left - 1) {
      moved = product(moved, SHIFT_FACTORS[Long.numberOfTrailingZeros(left)]);
    }
    return moved ^ second;
  }

  /** Multiplies two polynomials over GF(2), modulo the CRC32C polynomial. */
  private static int product(int one, int other) {
    int sum = 0;
    int shifted = other;
    for (int left = one; left != 0; left <<= 1) {
      // Branch-free, because these bits are unpredictable.
      sum ^= shifted & left >> 31;
      shifted = (shifted >>> 1) ^ (-(shifted & 1) & POLYNOMIAL);
    }
    return sum;
  }

  /** Returns the checksum of a file's first {@code bytes} bytes. */
  public static int crc32c(SegmentFile file, long bytes) throws IOException {
    return crc32c(file, 0, bytes);
  }

  public static int crc32c(SegmentFile file, long position, long bytes) throws IOException {
    CRC32C crc = new CRC32C();
    try (Arena arena = Arena.ofConfined()) {
      ByteBuffer buffer = arena.allocate(Math.min(READ_BYTES, bytes)).asByteBuffer();
      for (long at = 0; at < bytes; ) {
        buffer.clear().limit((int) Math.min(READ_BYTES, bytes - at));
        if (!file.readFully(buffer, position + at)) {
          throw new EOFException(file.name() + " was truncated while it was being read");
        }
        int read = buffer.position();
        at += read;
        crc.update(buffer.flip());
      }
    }
    return (int) crc.getValue();
  }

  public static int crc32c(MemorySegment bytes, long from, long to) {
    CRC32C crc = new CRC32C();
    update(crc, bytes, from, to);
    return (int) crc.getValue();
  }

  public static void update(CRC32C crc, MemorySegment bytes, long from, long to) {
    for (long at = from; at < to; ) {
      long n = Math.min(PIECE_BYTES, to - at);
      crc.update(bytes.asSlice(at, n).asByteBuffer());
      at += n;
    }
  }
}

package dev.millrace.engine.memory;

import java.lang.foreign.MemorySegment;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.SecureRandom;
import java.util.Objects;
import sun.misc.Unsafe;

/**
 * Off-heap memory access by absolute address. Multi-byte values are little-endian and may be
 * unaligned. 0 is never a valid address.
 *
 * <p>A read compiles to a single load in every JIT tier
 * (docs/decisions/0024-unsafe-for-single-values.md) and does not allocate. A wrong address can
 * crash the process. In checked mode ({@code -Dmillrace.memory.checked=true}) each access must be
 * inside one live allocation, region or adopted range; otherwise a {@link MemoryFaultError} reports
 * where the memory was allocated and freed.
 *
 * <p>Threads: any; the caller is responsible for safe publication.
 */
@SuppressWarnings("removal")
public final class Memory {
  /**
   * Whether every access is validated (checked mode). A constant, so the JIT compiler removes the
   * checks when false.
   */
  public static final boolean CHECKED = Boolean.getBoolean("millrace.memory.checked");

  private static final Unsafe UNSAFE = theUnsafe();
  private static final long ARRAY_BASE = Unsafe.ARRAY_BYTE_BASE_OFFSET;
  private static final MemorySegment ALL = MemorySegment.NULL.reinterpret(Long.MAX_VALUE);

  /**
   * Above this size, {@link #fill} delegates to {@code MemorySegment.fill}. That needs a new
   * segment object, which is not worth allocating for a small range.
   */
  private static final long SLICE_FILLED_BYTES = 64 * 1024;

  private static final long HASH_SEED = hashSeed();
  // The mixing constants of hash(). They are odd and have roughly as many 1 bits as 0 bits, as in
  // wyhash (Wang Yi, public domain).
  private static final long HASH_A = 0x9e3779b97f4a7c15L;
  private static final long HASH_B = 0xd6e8feb86659fd93L;
  private static final long HASH_C = 0xa0761d6478bd642fL;

  private static final long LINE_BYTES = 64;

  /** For the smallest page size, whose boundaries include those of larger pages. */
  private static final int PAGE_MASK = 4095;

  /** A garbage collection waits until a copy ends, and all other threads wait with it. */
  static final int COPY_PIECE_BYTES = 4 << 20;

  private Memory() {}

  private static Unsafe theUnsafe() {
    if (ByteOrder.nativeOrder() != ByteOrder.LITTLE_ENDIAN) {
      throw new ExceptionInInitializerError("Millrace needs a little-endian CPU");
    }
    try {
      Field field = Unsafe.class.getDeclaredField("theUnsafe");
      field.setAccessible(true);
      return (Unsafe) field.get(null);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  private static long hashSeed() {
    Long fixed = Long.getLong("millrace.memory.hashSeed");
    return fixed != null ? fixed : new SecureRandom().nextLong();
  }

  // The accessors call Unsafe directly, and in its form with a base object, which is the shortest
  // way to the intrinsic. The JIT compiler parses every layer again at each of thousands of uses.

  public static byte getByte(long address) {
    if (CHECKED) {
      CheckedMemory.require(address, 1);
    }
    return UNSAFE.getByte(null, address);
  }

  public static short getShort(long address) {
    if (CHECKED) {
      CheckedMemory.require(address, 2);
    }
    return UNSAFE.getShort(null, address);
  }

  public static int getInt(long address) {
    if (CHECKED) {
      CheckedMemory.require(address, 4);
    }
    return UNSAFE.getInt(null, address);
  }

  public static long getLong(long address) {
    if (CHECKED) {
      CheckedMemory.require(address, 8);
    }
    return UNSAFE.getLong(null, address);
  }

  public static void putByte(long address, byte value) {
    if (CHECKED) {
      CheckedMemory.require(address, 1);
    }
    UNSAFE.putByte(null, address, value);
  }

  public static void putShort(long address, short value) {
    if (CHECKED) {
      CheckedMemory.require(address, 2);
    }
    UNSAFE.putShort(null, address, value);
  }

  public static void putInt(long address, int value) {
    if (CHECKED) {
      CheckedMemory.require(address, 4);
    }
    UNSAFE.putInt(null, address, value);
  }

  public static void putLong(long address, long value) {
    if (CHECKED) {
      CheckedMemory.require(address, 8);
    }
    UNSAFE.putLong(null, address, value);
  }

  /**
   * Prefetches the first two cache lines of each block by reading them. The loop does little else,
   * so the CPU can run the reads in parallel. The result has no meaning, and only keeps the reads
   * from being optimized away.
   */
  public static long prefetch(long[] blocks, int count) {
    long sum = 0;
    for (int i = 0; i < count; i++) {
      long block = blocks[i];
      // Read the second cache line only if it is in the same page, because the next page may be
      // unmapped.
      long next = (block + LINE_BYTES) & -LINE_BYTES;
      sum += getLong(block) + rawLong((next & PAGE_MASK) == 0 ? block : next);
    }
    return sum;
  }

  /**
   * The raw accessors never validate the address. They are for the allocator, for memory that C
   * code owns, and for ranges that are already validated.
   */
  public static byte rawByte(long address) {
    return UNSAFE.getByte(null, address);
  }

  public static void rawPutByte(long address, byte value) {
    UNSAFE.putByte(null, address, value);
  }

  public static int rawInt(long address) {
    return UNSAFE.getInt(null, address);
  }

  public static void rawPutInt(long address, int value) {
    UNSAFE.putInt(null, address, value);
  }

  public static long rawLong(long address) {
    return UNSAFE.getLong(null, address);
  }

  public static void rawPutLong(long address, long value) {
    UNSAFE.putLong(null, address, value);
  }

  static void rawFill(long address, long bytes, byte value) {
    ALL.asSlice(address, bytes).fill(value);
  }

  public static void rawCopy(long from, long to, long bytes) {
    // Keys and arguments are short, and Unsafe's checks and dispatch cost more than their copy.
    // Both ends are read before either is written, because the ranges may overlap.
    if (bytes > 2 * Long.BYTES || bytes < 0) {
      if (bytes <= COPY_PIECE_BYTES) {
        UNSAFE.copyMemory(null, from, null, to, bytes);
      } else {
        copyInPieces(from, to, bytes);
      }
    } else if (bytes >= Long.BYTES) {
      long last = rawLong(from + bytes - Long.BYTES);
      rawPutLong(to, rawLong(from));
      rawPutLong(to + bytes - Long.BYTES, last);
    } else if (bytes >= Integer.BYTES) {
      int last = rawInt(from + bytes - Integer.BYTES);
      rawPutInt(to, rawInt(from));
      rawPutInt(to + bytes - Integer.BYTES, last);
    } else if (bytes > 0) {
      byte middle = rawByte(from + bytes / 2);
      byte last = rawByte(from + bytes - 1);
      rawPutByte(to, rawByte(from));
      rawPutByte(to + bytes / 2, middle);
      rawPutByte(to + bytes - 1, last);
    }
  }

  /** Chooses the direction as {@code memmove} does, because the ranges may overlap. */
  private static void copyInPieces(long from, long to, long bytes) {
    for (long left = bytes; left > 0; ) {
      long piece = Math.min(left, COPY_PIECE_BYTES);
      long at = to < from ? bytes - left : left - piece;
      UNSAFE.copyMemory(null, from + at, null, to + at, piece);
      left -= piece;
    }
  }

  /** Copies {@code bytes} bytes; the ranges may overlap. */
  public static void copy(long from, long to, long bytes) {
    if (CHECKED) {
      CheckedMemory.require(from, bytes);
      CheckedMemory.require(to, bytes);
    }
    rawCopy(from, to, bytes);
  }

  public static void fill(long address, long bytes, byte value) {
    if (CHECKED) {
      CheckedMemory.require(address, bytes);
    }
    if (bytes > SLICE_FILLED_BYTES) {
      ALL.asSlice(address, bytes).fill(value);
      return;
    }
    long eight = (value & 0xffL) * 0x0101010101010101L;
    long i = 0;
    for (; bytes - i >= 8; i += 8) {
      rawPutLong(address + i, eight);
    }
    for (; i < bytes; i++) {
      rawPutByte(address + i, value);
    }
  }

  /** Whether two ranges of the same length hold the same bytes. */
  public static boolean equal(long a, long b, long bytes) {
    if (CHECKED) {
      CheckedMemory.require(a, bytes);
      CheckedMemory.require(b, bytes);
    }
    return rawEqual(a, b, bytes);
  }

  public static boolean rawEqual(long a, long b, long bytes) {
    if (bytes >= 8) {
      long last = bytes - 8;
      for (long i = 0; i < last; i += 8) {
        if (rawLong(a + i) != rawLong(b + i)) {
          return false;
        }
      }
      // Compare the last 8 bytes at once, even if some were compared already. That is cheaper than
      // comparing the remainder byte by byte.
      return rawLong(a + last) == rawLong(b + last);
    }
    if (bytes >= 4) {
      long last = bytes - 4;
      return rawInt(a) == rawInt(b) && rawInt(a + last) == rawInt(b + last);
    }
    for (long i = 0; i < bytes; i++) {
      if (rawByte(a + i) != rawByte(b + i)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Compares two byte strings as unsigned bytes, like memcmp; a prefix sorts first.
   *
   * @return negative, zero or positive
   */
  public static int compare(long a, long aBytes, long b, long bBytes) {
    if (CHECKED) {
      CheckedMemory.require(a, aBytes);
      CheckedMemory.require(b, bBytes);
    }
    long common = Math.min(aBytes, bBytes);
    long i = 0;
    for (; i + 8 <= common; i += 8) {
      long x = rawLong(a + i);
      long y = rawLong(b + i);
      if (x != y) {
        return Long.compareUnsigned(Long.reverseBytes(x), Long.reverseBytes(y));
      }
    }
    for (; i < common; i++) {
      int difference = (rawByte(a + i) & 0xff) - (rawByte(b + i) & 0xff);
      if (difference != 0) {
        return difference;
      }
    }
    return Long.compare(aBytes, bBytes);
  }

  /** Copies {@code n} bytes from memory into an array. */
  public static void get(long address, byte[] to, int offset, int n) {
    if (CHECKED) {
      CheckedMemory.require(address, n);
    }
    Objects.checkFromIndexSize(offset, n, to.length);
    UNSAFE.copyMemory(null, address, to, ARRAY_BASE + offset, n);
  }

  /** Copies {@code n} bytes from an array into memory. */
  public static void put(long address, byte[] from, int offset, int n) {
    if (CHECKED) {
      CheckedMemory.require(address, n);
    }
    Objects.checkFromIndexSize(offset, n, from.length);
    UNSAFE.copyMemory(from, ARRAY_BASE + offset, null, address, n);
  }

  /** Copies the range into a new array. Allocates, so avoid it on the hot path. */
  public static byte[] bytes(long address, int n) {
    byte[] copy = new byte[n];
    get(address, copy, 0, n);
    return copy;
  }

  /** Whether the range holds exactly the bytes of {@code other}. */
  public static boolean equalAscii(long address, int n, byte[] other) {
    if (n != other.length) {
      return false;
    }
    if (CHECKED) {
      CheckedMemory.require(address, n);
    }
    int i = 0;
    for (; n - i >= 8; i += 8) {
      if (rawLong(address + i) != UNSAFE.getLong(other, ARRAY_BASE + i)) {
        return false;
      }
    }
    for (; i < n; i++) {
      if (rawByte(address + i) != other[i]) {
        return false;
      }
    }
    return true;
  }

  /** Whether the range equals {@code lowerCaseAscii}, ignoring ASCII case. */
  public static boolean equalIgnoreCase(long address, int n, byte[] lowerCaseAscii) {
    if (n != lowerCaseAscii.length) {
      return false;
    }
    if (CHECKED) {
      CheckedMemory.require(address, n);
    }
    for (int i = 0; i < n; i++) {
      int c = rawByte(address + i);
      if (c >= 'A' && c <= 'Z') {
        c += 'a' - 'A';
      }
      if (c != lowerCaseAscii[i]) {
        return false;
      }
    }
    return true;
  }

  /**
   * Computes a 64-bit hash. Like wyhash and rapidhash, it mixes 16 bytes per step with a full
   * 64x64-bit multiplication.
   *
   * <p>Each process uses a random seed, so that clients cannot craft colliding keys. The hashes are
   * therefore never persisted or sent. For reproducible runs, set the seed with {@code
   * -Dmillrace.memory.hashSeed=}.
   */
  public static long hash(long address, long bytes) {
    if (CHECKED) {
      CheckedMemory.require(address, bytes);
    }
    long seed = HASH_SEED;
    long a;
    long b;
    if (bytes <= 16) {
      if (bytes >= 8) {
        a = rawLong(address);
        b = rawLong(address + bytes - 8);
      } else if (bytes >= 4) {
        a = rawInt(address) & 0xffffffffL;
        b = rawInt(address + bytes - 4) & 0xffffffffL;
      } else if (bytes > 0) {
        a =
            ((rawByte(address) & 0xffL) << 16)
                | ((rawByte(address + (bytes >>> 1)) & 0xffL) << 8)
                | (rawByte(address + bytes - 1) & 0xffL);
        b = 0;
      } else {
        a = 0;
        b = 0;
      }
    } else {
      long i = 0;
      for (; bytes - i > 16; i += 16) {
        seed = mix(rawLong(address + i) ^ HASH_A, rawLong(address + i + 8) ^ HASH_B ^ seed);
      }
      a = rawLong(address + bytes - 16);
      b = rawLong(address + bytes - 8);
    }
    return finish(a, b, seed, bytes);
  }

  private static long finish(long a, long b, long seed, long bytes) {
    long x = mix(a ^ HASH_B, b ^ seed ^ HASH_A);
    return mix(x ^ seed ^ HASH_C, bytes ^ HASH_B);
  }

  private static long mix(long x, long y) {
    return (x * y) ^ Math.unsignedMultiplyHigh(x, y);
  }

  /** Wraps the range in a segment. Allocates, so avoid it on the hot path. */
  public static MemorySegment segment(long address, long bytes) {
    if (CHECKED) {
      CheckedMemory.require(address, bytes);
    }
    return ALL.asSlice(address, bytes);
  }

  /**
   * Wraps the range in a big-endian direct buffer. Allocates, so avoid it on the hot path. The
   * buffer does not keep the memory alive, and its accesses are not validated in {@link #CHECKED}
   * mode.
   */
  public static ByteBuffer view(long address, int bytes) {
    return segment(address, bytes).asByteBuffer();
  }

  /**
   * Registers an externally allocated range, such as a network buffer, so that {@link #CHECKED}
   * mode allows access to the range. Does nothing if that mode is off. Any thread.
   */
  public static void adopt(long address, long bytes) {
    if (CHECKED) {
      CheckedMemory.adopt(address, bytes);
    }
  }

  /** Unregisters the range that was passed to {@link #adopt} with this address. Any thread. */
  public static void disown(long address) {
    if (CHECKED) {
      CheckedMemory.disown(address);
    }
  }
}

package dev.millrace.engine.memory;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.SecureRandom;
import sun.misc.Unsafe;

/**
 * Off-heap memory by absolute address. Every multi-byte number is little-endian and may lie at any
 * alignment. 0 is never a valid address.
 *
 * <p>A read is one load, whichever of the JVM's compilers has been at work
 * (docs/decisions/0024-unsafe-for-single-values.md), and nothing is allocated. Nothing stands
 * between a wrong address and a crash of the process unless the checked mode is on ({@code
 * -Dmillrace.memory.checked=true}): then each access must lie inside one live allocation, region or
 * adopted range, or a {@link MemoryFaultError} names the site where the memory was allocated (and
 * freed).
 *
 * <p>Threads: any; what publishes the bytes of one thread to another is the caller's business.
 */
@SuppressWarnings("removal")
public final class Memory {
  /** The checked mode. A constant to the compiler: when false, the checks leave no code behind. */
  public static final boolean CHECKED = Boolean.getBoolean("millrace.memory.checked");

  private static final Unsafe UNSAFE = theUnsafe();
  private static final boolean SWAPPED = ByteOrder.nativeOrder() != ByteOrder.LITTLE_ENDIAN;
  private static final MemorySegment ALL = MemorySegment.NULL.reinterpret(Long.MAX_VALUE);

  /** A fill beyond this is worth the small object that a slice is. */
  private static final long SLICE_FILLED_BYTES = 64 * 1024;

  private static final long HASH_SEED = hashSeed();
  // Odd constants with as many ones as zeros, in the manner of wyhash (Wang Yi, public domain).
  private static final long HASH_A = 0x9e3779b97f4a7c15L;
  private static final long HASH_B = 0xd6e8feb86659fd93L;
  private static final long HASH_C = 0xa0761d6478bd642fL;

  private static final long LINE_BYTES = 64;
  private static final int PAGE_MASK = 4095;

  private Memory() {}

  private static Unsafe theUnsafe() {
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

  public static byte getByte(long address) {
    if (CHECKED) {
      CheckedMemory.require(address, 1);
    }
    return rawByte(address);
  }

  public static short getShort(long address) {
    if (CHECKED) {
      CheckedMemory.require(address, 2);
    }
    return rawShort(address);
  }

  public static int getInt(long address) {
    if (CHECKED) {
      CheckedMemory.require(address, 4);
    }
    return rawInt(address);
  }

  public static long getLong(long address) {
    if (CHECKED) {
      CheckedMemory.require(address, 8);
    }
    return rawLong(address);
  }

  public static void putByte(long address, byte value) {
    if (CHECKED) {
      CheckedMemory.require(address, 1);
    }
    rawPutByte(address, value);
  }

  public static void putShort(long address, short value) {
    if (CHECKED) {
      CheckedMemory.require(address, 2);
    }
    rawPutShort(address, value);
  }

  public static void putInt(long address, int value) {
    if (CHECKED) {
      CheckedMemory.require(address, 4);
    }
    rawPutInt(address, value);
  }

  public static void putLong(long address, long value) {
    if (CHECKED) {
      CheckedMemory.require(address, 8);
    }
    rawPutLong(address, value);
  }

  /**
   * Starts to load two cache lines of each of these blocks; returns a mixture. There is so little
   * between two loads that the processor has them all under way at once.
   */
  public static long loadAhead(long[] blocks, int count) {
    long mixture = 0;
    for (int i = 0; i < count; i++) {
      long block = blocks[i];
      // What lies behind a short one may be no memory, but never within the same page.
      long next = (block + LINE_BYTES) & -LINE_BYTES;
      mixture += getLong(block) + rawLong((next & PAGE_MASK) == 0 ? block : next);
    }
    return mixture;
  }

  /** These go without the checked mode's test: for what was tested, and for the allocator. */
  static byte rawByte(long address) {
    return UNSAFE.getByte(address);
  }

  static void rawPutByte(long address, byte value) {
    UNSAFE.putByte(address, value);
  }

  static short rawShort(long address) {
    short value = UNSAFE.getShort(address);
    return SWAPPED ? Short.reverseBytes(value) : value;
  }

  static void rawPutShort(long address, short value) {
    UNSAFE.putShort(address, SWAPPED ? Short.reverseBytes(value) : value);
  }

  static int rawInt(long address) {
    int value = UNSAFE.getInt(address);
    return SWAPPED ? Integer.reverseBytes(value) : value;
  }

  static void rawPutInt(long address, int value) {
    UNSAFE.putInt(address, SWAPPED ? Integer.reverseBytes(value) : value);
  }

  static long rawLong(long address) {
    long value = UNSAFE.getLong(address);
    return SWAPPED ? Long.reverseBytes(value) : value;
  }

  static void rawPutLong(long address, long value) {
    UNSAFE.putLong(address, SWAPPED ? Long.reverseBytes(value) : value);
  }

  static void rawFill(long address, long bytes, byte value) {
    ALL.asSlice(address, bytes).fill(value);
  }

  static void rawCopy(long from, long to, long bytes) {
    UNSAFE.copyMemory(from, to, bytes);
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
    if (bytes >= 8) {
      long last = bytes - 8;
      for (long i = 0; i < last; i += 8) {
        if (rawLong(a + i) != rawLong(b + i)) {
          return false;
        }
      }
      // The last word overlaps what was compared already; cheaper than a loop over single bytes.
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
   * Compares two byte strings as memcmp does, bytes unsigned; a prefix comes before what it begins.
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

  /** Index of the first byte that differs, or -1 when the two ranges of one length are equal. */
  public static long mismatch(long a, long b, long bytes) {
    if (CHECKED) {
      CheckedMemory.require(a, bytes);
      CheckedMemory.require(b, bytes);
    }
    return MemorySegment.mismatch(ALL, a, a + bytes, ALL, b, b + bytes);
  }

  /** Copies {@code n} bytes from memory into an array. */
  public static void get(long address, byte[] to, int offset, int n) {
    if (CHECKED) {
      CheckedMemory.require(address, n);
    }
    MemorySegment.copy(ALL, ValueLayout.JAVA_BYTE, address, to, offset, n);
  }

  /** Copies {@code n} bytes from an array into memory. */
  public static void put(long address, byte[] from, int offset, int n) {
    if (CHECKED) {
      CheckedMemory.require(address, n);
    }
    MemorySegment.copy(from, offset, ALL, ValueLayout.JAVA_BYTE, address, n);
  }

  /** A new array with the bytes of the range: allocates, so never per command. */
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
    for (int i = 0; i < n; i++) {
      if (rawByte(address + i) != other[i]) {
        return false;
      }
    }
    return true;
  }

  /** Whether the range spells {@code lowerCaseAscii} in any mixture of cases. */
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
   * A 64-bit hash of the bytes, keyed by a seed drawn at random once per process so that nobody
   * outside can choose keys that collide ({@code -Dmillrace.memory.hashSeed=} fixes it for a
   * repeatable run). Reads 16 bytes a step and folds them by a full 64x64-bit multiplication (the
   * construction of wyhash and rapidhash). Never stored on disk or sent.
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

  /** The range as a segment: allocates a small object, so never per command. */
  public static MemorySegment segment(long address, long bytes) {
    if (CHECKED) {
      CheckedMemory.require(address, bytes);
    }
    return ALL.asSlice(address, bytes);
  }

  /**
   * The range as a direct buffer, big-endian as new buffers are: allocates a small object, so never
   * per command. The buffer does not keep the memory alive, and its accesses escape the checked
   * mode.
   */
  public static ByteBuffer view(long address, int bytes) {
    return segment(address, bytes).asByteBuffer();
  }

  /**
   * Makes a range that was allocated elsewhere (a network buffer, say) known to the checked mode,
   * so that it may be read and written here. Does nothing when the mode is off. Any thread.
   */
  public static void adopt(long address, long bytes) {
    if (CHECKED) {
      CheckedMemory.adopt(address, bytes);
    }
  }

  /** Takes back {@link #adopt}; the address is the one adopted. Any thread. */
  public static void disown(long address) {
    if (CHECKED) {
      CheckedMemory.disown(address);
    }
  }
}

package dev.millrace.engine.command.string;

import dev.millrace.engine.memory.Memory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;

/**
 * The 64-bit XXH3 hash with the default secret and no seed, over off-heap memory. It is the digest
 * that DIGEST returns and that clients compute for IFDEQ. Allocates nothing.
 *
 * <p>Owned by: executor thread.
 */
final class Xxh3 {
  private static final long PRIME32_1 = 0x9E3779B1L;
  private static final long PRIME64_1 = 0x9E3779B185EBCA87L;
  private static final long PRIME64_2 = 0xC2B2AE3D27D4EB4FL;
  private static final long PRIME64_3 = 0x165667B19E3779F9L;
  private static final long[] INITIAL_LANES = {
    0xC2B2AE3DL,
    PRIME64_1,
    PRIME64_2,
    PRIME64_3,
    0x85EBCA77C2B2AE63L,
    0x85EBCA77L,
    0x27D4EB2F165667C5L,
    PRIME32_1
  };
  private static final int STRIPE_BYTES = 64;
  private static final int STRIPES_PER_BLOCK = 16;
  private static final ByteBuffer SECRET =
      ByteBuffer.wrap(
              HexFormat.of()
                  .parseHex(
                      "b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671f"
                          + "cb79e64eccc0e578825ad07dccff7221b8084674f743248ee03590e6813a264c"
                          + "3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8"
                          + "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364"
                          + "eac5ac8334d3ebc3c581a0fffa1363eb170ddd51b7f0da49d316552629d4689e"
                          + "2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e"))
          .order(ByteOrder.LITTLE_ENDIAN);

  private final long[] lanes = new long[INITIAL_LANES.length];

  long hash(long address, long length) {
    if (length <= 16) {
      return ofFewBytes(address, (int) length);
    }
    return length <= 240 ? ofPairs(address, (int) length) : ofStripes(address, length);
  }

  private static long ofFewBytes(long address, int length) {
    if (length > 8) {
      long low = Memory.getLong(address) ^ secret(24) ^ secret(32);
      long high = Memory.getLong(address + length - 8) ^ secret(40) ^ secret(48);
      return avalanche(length + Long.reverseBytes(low) + high + fold(low, high));
    }
    if (length >= 4) {
      long last = Integer.toUnsignedLong(Memory.getInt(address + length - 4));
      long h = (last + ((long) Memory.getInt(address) << 32)) ^ secret(8) ^ secret(16);
      h = (h ^ Long.rotateLeft(h, 49) ^ Long.rotateLeft(h, 24)) * 0x9FB21C651E98DF25L;
      h = (h ^ ((h >>> 35) + length)) * 0x9FB21C651E98DF25L;
      return h ^ (h >>> 28);
    }
    long h = secret(56) ^ secret(64);
    if (length > 0) {
      int combined =
          (Memory.getByte(address) & 0xff) << 16
              | (Memory.getByte(address + length / 2) & 0xff) << 24
              | (Memory.getByte(address + length - 1) & 0xff)
              | length << 8;
      h = Integer.toUnsignedLong(combined ^ SECRET.getInt(0) ^ SECRET.getInt(4));
    }
    h = (h ^ (h >>> 33)) * PRIME64_2;
    h = (h ^ (h >>> 29)) * PRIME64_3;
    return h ^ (h >>> 32);
  }

  private static long ofPairs(long address, int length) {
    long sum = length * PRIME64_1;
    if (length <= 128) {
      for (int i = 0; i <= (length - 1) / 32; i++) {
        sum +=
            pair(address + 16L * i, 32 * i) + pair(address + length - 16L * (i + 1), 32 * i + 16);
      }
      return avalanche(sum);
    }
    for (int i = 0; i < 8; i++) {
      sum += pair(address + 16L * i, 16 * i);
    }
    sum = avalanche(sum);
    for (int i = 8; i < length / 16; i++) {
      sum += pair(address + 16L * i, 16 * (i - 8) + 3);
    }
    return avalanche(sum + pair(address + length - 16, 119));
  }

  private long ofStripes(long address, long length) {
    System.arraycopy(INITIAL_LANES, 0, lanes, 0, lanes.length);
    long stripes = (length - 1) / STRIPE_BYTES;
    for (long stripe = 0; stripe < stripes; stripe++) {
      int inBlock = (int) (stripe % STRIPES_PER_BLOCK);
      accumulate(address + stripe * STRIPE_BYTES, 8 * inBlock);
      if (inBlock == STRIPES_PER_BLOCK - 1) {
        for (int i = 0; i < lanes.length; i++) {
          lanes[i] = (lanes[i] ^ (lanes[i] >>> 47) ^ secret(128 + 8 * i)) * PRIME32_1;
        }
      }
    }
    accumulate(address + length - STRIPE_BYTES, 121);
    long sum = length * PRIME64_1;
    for (int i = 0; i < lanes.length; i += 2) {
      sum += fold(lanes[i] ^ secret(11 + 8 * i), lanes[i + 1] ^ secret(19 + 8 * i));
    }
    return avalanche(sum);
  }

  private void accumulate(long stripe, int secretAt) {
    for (int i = 0; i < lanes.length; i++) {
      long value = Memory.getLong(stripe + 8L * i);
      long keyed = value ^ secret(secretAt + 8 * i);
      lanes[i ^ 1] += value;
      lanes[i] += (keyed & 0xFFFFFFFFL) * (keyed >>> 32);
    }
  }

  private static long pair(long address, int secretAt) {
    return fold(
        Memory.getLong(address) ^ secret(secretAt),
        Memory.getLong(address + 8) ^ secret(secretAt + 8));
  }

  private static long fold(long a, long b) {
    return (a * b) ^ Math.unsignedMultiplyHigh(a, b);
  }

  private static long avalanche(long value) {
    long h = (value ^ (value >>> 37)) * 0x165667919E3779F9L;
    return h ^ (h >>> 32);
  }

  private static long secret(int at) {
    return SECRET.getLong(at);
  }
}

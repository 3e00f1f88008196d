package dev.millrace.engine.snapshot;

import dev.millrace.engine.memory.Memory;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;

/**
 * The checksum of RDB files and DUMP payloads: CRC-64 with the polynomial of D. T. Jones ({@code
 * 0xad93d23594c935a9}), reflected input and output, initial value 0, no final XOR. The check value
 * for "123456789" is {@code e9c6d914c4b8d9ca}.
 *
 * <p>Uses slicing-by-8 (M. Kounavis and F. Berry): table k holds the CRC of a byte followed by k
 * zero bytes, so a step's eight lookups are independent. To also break the dependency between
 * steps, off-heap memory is processed in four interleaved lanes (M. Adler's braided CRC).
 *
 * <p>Incremental: pass the previous result as {@code crc}. Thread-safe, because the tables are
 * immutable.
 */
public final class Crc64 {
  /** The checksum of empty input. */
  public static final long EMPTY = 0;

  private static final long REFLECTED_POLYNOMIAL = Long.reverse(0xad93d23594c935a9L);
  private static final int SLICES = 8;
  private static final int ROW = 256;
  private static final int BLOCK_BYTES = 4 * SLICES;

  /**
   * The maximum number of blocks per call to {@link #updateInLanes}. The calls are kept short and
   * frequent, so that the JIT compiler compiles that method early and only once. One long call
   * would cause an extra compilation of its running loop (on-stack replacement).
   */
  private static final int BLOCKS_PER_CALL = 64;

  private static final int NEXT_WORD = 0;
  private static final int NEXT_BLOCK = (BLOCK_BYTES - SLICES) * ROW;
  private static final long[] TABLE = table();
  private static final ValueLayout.OfLong LONG =
      ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

  private Crc64() {}

  /** Updates {@code crc} with {@code bytes} bytes of off-heap memory at {@code address}. */
  public static long update(long crc, long address, long bytes) {
    long at = address;
    long end = address + bytes;
    long state = crc;
    while (end - at >= 2 * BLOCK_BYTES) {
      int blocks = (int) Math.min(BLOCKS_PER_CALL, (end - at) / BLOCK_BYTES);
      state = updateInLanes(state, at, blocks);
      at += (long) blocks * BLOCK_BYTES;
    }
    for (; end - at >= SLICES; at += SLICES) {
      state = step(state ^ Memory.getLong(at), NEXT_WORD);
    }
    for (; at < end; at++) {
      state = stepByte(state, Memory.getByte(at));
    }
    return state;
  }

  /**
   * Updates {@code crc} with {@code bytes} bytes of {@code source}, starting at {@code position}.
   */
  public static long update(long crc, MemorySegment source, long position, long bytes) {
    long at = position;
    long end = position + bytes;
    long state = crc;
    for (; end - at >= SLICES; at += SLICES) {
      state = step(state ^ source.get(LONG, at), NEXT_WORD);
    }
    for (; at < end; at++) {
      state = stepByte(state, source.get(ValueLayout.JAVA_BYTE, at));
    }
    return state;
  }

  /** Updates {@code crc} with a range of an array. */
  public static long update(long crc, byte[] source, int offset, int length) {
    return update(crc, MemorySegment.ofArray(source), offset, length);
  }

  private static long updateInLanes(long crc, long address, int blocks) {
    long first = crc;
    long second = 0;
    long third = 0;
    long fourth = 0;
    long last = address + (blocks - 1L) * BLOCK_BYTES;
    for (long at = address; at < last; at += BLOCK_BYTES) {
      first = step(first ^ Memory.getLong(at), NEXT_BLOCK);
      second = step(second ^ Memory.getLong(at + SLICES), NEXT_BLOCK);
      third = step(third ^ Memory.getLong(at + 2 * SLICES), NEXT_BLOCK);
      fourth = step(fourth ^ Memory.getLong(at + 3 * SLICES), NEXT_BLOCK);
    }
    // Combine the four interleaved CRCs while processing the last block.
    long state = step(first ^ Memory.getLong(last), NEXT_WORD);
    state = step(state ^ second ^ Memory.getLong(last + SLICES), NEXT_WORD);
    state = step(state ^ third ^ Memory.getLong(last + 2 * SLICES), NEXT_WORD);
    return step(state ^ fourth ^ Memory.getLong(last + 3 * SLICES), NEXT_WORD);
  }

  /**
   * Computes the CRC contribution of one 8-byte word.
   *
   * @param rows which lookup tables to use: {@link #NEXT_WORD} advances the CRC by 8 bytes, and
   *     {@link #NEXT_BLOCK} by 32 bytes
   */
  private static long step(long word, int rows) {
    int low = (int) word;
    int high = (int) (word >>> 32);
    return TABLE[rows + 7 * ROW + (low & 0xff)]
        ^ TABLE[rows + 6 * ROW + (low >>> 8 & 0xff)]
        ^ TABLE[rows + 5 * ROW + (low >>> 16 & 0xff)]
        ^ TABLE[rows + 4 * ROW + (low >>> 24)]
        ^ TABLE[rows + 3 * ROW + (high & 0xff)]
        ^ TABLE[rows + 2 * ROW + (high >>> 8 & 0xff)]
        ^ TABLE[rows + ROW + (high >>> 16 & 0xff)]
        ^ TABLE[rows + (high >>> 24)];
  }

  private static long stepByte(long state, byte octet) {
    return state >>> 8 ^ TABLE[(int) ((state ^ octet) & 0xff)];
  }

  private static long[] table() {
    long[] table = new long[BLOCK_BYTES * ROW];
    for (int octet = 0; octet < ROW; octet++) {
      long state = octet;
      for (int bit = 0; bit < 8; bit++) {
        state = (state & 1) == 0 ? state >>> 1 : state >>> 1 ^ REFLECTED_POLYNOMIAL;
      }
      table[octet] = state;
    }
    for (int i = ROW; i < table.length; i++) {
      long before = table[i - ROW];
      table[i] = before >>> 8 ^ table[(int) (before & 0xff)];
    }
    return table;
  }
}

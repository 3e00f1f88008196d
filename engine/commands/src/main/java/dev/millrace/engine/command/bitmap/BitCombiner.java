package dev.millrace.engine.command.bitmap;

import dev.millrace.engine.memory.Memory;

/**
 * Combines two strings bit by bit. Results go through a temporary array, one block at a time. This
 * lets the JIT compiler vectorize the loops, because it can prove that stores do not overlap loads.
 *
 * <p>Owned by: executor thread.
 */
final class BitCombiner {
  enum Operation {
    AND,
    OR,
    XOR,
    NOR
  }

  private static final int WORDS = 512;
  private static final int BLOCK_BYTES = WORDS * Long.BYTES;

  private final long[] block = new long[WORDS];

  /** Applies the operation to two byte ranges. The result may overwrite either operand. */
  void combine(Operation operation, long a, long b, long result, long bytes) {
    long at = 0;
    for (; bytes - at >= BLOCK_BYTES; at += BLOCK_BYTES) {
      switch (operation) {
        case AND -> and(a + at, b + at, block);
        case OR -> or(a + at, b + at, block);
        case XOR -> xor(a + at, b + at, block);
        case NOR -> nor(a + at, b + at, block);
      }
      store(block, result + at);
    }
    for (; bytes - at >= Long.BYTES; at += Long.BYTES) {
      Memory.putLong(result + at, of(operation, Memory.getLong(a + at), Memory.getLong(b + at)));
    }
    for (; at < bytes; at++) {
      Memory.putByte(
          result + at, (byte) of(operation, Memory.getByte(a + at), Memory.getByte(b + at)));
    }
  }

  void invert(long source, long result, long bytes) {
    combine(Operation.NOR, source, source, result, bytes);
  }

  private static long of(Operation operation, long a, long b) {
    return switch (operation) {
      case AND -> a & b;
      case OR -> a | b;
      case XOR -> a ^ b;
      case NOR -> ~(a | b);
    };
  }

  private static void and(long a, long b, long[] to) {
    for (int i = 0; i < WORDS; i++) {
      to[i] = Memory.getLong(a + 8L * i) & Memory.getLong(b + 8L * i);
    }
  }

  private static void or(long a, long b, long[] to) {
    for (int i = 0; i < WORDS; i++) {
      to[i] = Memory.getLong(a + 8L * i) | Memory.getLong(b + 8L * i);
    }
  }

  private static void xor(long a, long b, long[] to) {
    for (int i = 0; i < WORDS; i++) {
      to[i] = Memory.getLong(a + 8L * i) ^ Memory.getLong(b + 8L * i);
    }
  }

  private static void nor(long a, long b, long[] to) {
    for (int i = 0; i < WORDS; i++) {
      to[i] = ~(Memory.getLong(a + 8L * i) | Memory.getLong(b + 8L * i));
    }
  }

  private static void store(long[] words, long to) {
    for (int i = 0; i < WORDS; i++) {
      Memory.putLong(to + 8L * i, words[i]);
    }
  }
}

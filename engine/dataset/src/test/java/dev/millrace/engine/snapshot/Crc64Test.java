package dev.millrace.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

class Crc64Test {
  private static final long POLYNOMIAL = 0xad93d23594c935a9L;

  @Test
  void shouldMatchTheStandardTestVector() {
    assertThat(crc("123456789")).isEqualTo(0xe9c6d914c4b8d9caL);
    assertThat(crc("")).isZero();
  }

  @Test
  void shouldBeCorrectForEveryLengthAndAlignment() {
    RandomGenerator random = new java.util.SplittableRandom(64);
    byte[] bytes = Bytes.noise(random, 80);
    for (int from = 0; from < 9; from++) {
      for (int length = 0; length <= bytes.length - from; length++) {
        assertThat(Crc64.update(0, bytes, from, length))
            .as("%d bytes from %d", length, from)
            .isEqualTo(bitwise(bytes, from, length));
      }
    }
  }

  @Test
  void splittingOffHeapDataAtAnyPositionShouldGiveTheSameChecksum() {
    byte[] bytes = Bytes.noise(new java.util.SplittableRandom(66), 4200);
    long whole = bitwise(bytes, 0, bytes.length);
    try (Bytes memory = Bytes.of(bytes)) {
      for (int cut = 0; cut <= bytes.length; cut++) {
        long first = Crc64.update(Crc64.EMPTY, memory.address(), cut);
        assertThat(Crc64.update(first, memory.address() + cut, bytes.length - cut))
            .as("cut at %d", cut)
            .isEqualTo(whole);
      }
    }
  }

  @Test
  void shouldSupportIncrementalUpdates() {
    byte[] bytes = Bytes.noise(new java.util.SplittableRandom(65), 1000);
    long whole = Crc64.update(0, MemorySegment.ofArray(bytes), 0, bytes.length);
    for (int cut = 0; cut <= bytes.length; cut += 7) {
      long first = Crc64.update(0, bytes, 0, cut);
      assertThat(Crc64.update(first, bytes, cut, bytes.length - cut)).isEqualTo(whole);
    }
  }

  private static long crc(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
    return Crc64.update(Crc64.EMPTY, bytes, 0, bytes.length);
  }

  /**
   * A reference implementation that computes the CRC bit by bit, using textbook polynomial division
   * with the most significant coefficient first.
   */
  private static long bitwise(byte[] bytes, int from, int length) {
    long remainder = 0;
    for (int i = from; i < from + length; i++) {
      for (int bit = 0; bit < 8; bit++) {
        boolean carry = remainder < 0 ^ (bytes[i] >>> bit & 1) == 1;
        remainder = carry ? remainder << 1 ^ POLYNOMIAL : remainder << 1;
      }
    }
    return Long.reverse(remainder);
  }
}

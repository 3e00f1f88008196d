package dev.millrace.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.memory.Memory;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link LzfDecoder}. The input and output buffers have no spare capacity, so bounds checking
 * detects any access past their ends.
 */
class LzfDecoderTest {
  /** Random LZF-compressed data, and the bytes that it must decompress to. */
  private record Sample(byte[] packed, byte[] plain) {
    static Sample of(SplittableRandom random) {
      ByteArrayOutputStream packed = new ByteArrayOutputStream();
      byte[] plain = new byte[40 * 264];
      int size = 0;
      for (int left = 1 + random.nextInt(40); left > 0; left--) {
        if (size == 0 || random.nextBoolean()) {
          byte[] literal = Bytes.noise(random, 1 + random.nextInt(32));
          packed.write(literal.length - 1);
          packed.writeBytes(literal);
          System.arraycopy(literal, 0, plain, size, literal.length);
          size += literal.length;
          continue;
        }
        int back = random.nextInt(Math.min(size, random.nextBoolean() ? 20 : 8192));
        int length = 1 + random.nextInt(random.nextBoolean() ? 20 : 262);
        packed.write(Math.min(length, 7) << 5 | back >> 8);
        if (length >= 7) {
          packed.write(length - 7);
        }
        packed.write(back);
        for (int end = size + length + 2; size < end; size++) {
          plain[size] = plain[size - back - 1];
        }
      }
      return new Sample(packed.toByteArray(), Arrays.copyOf(plain, size));
    }
  }

  @Test
  void shouldDecodeBackReferencesOfEveryLengthAndDistance() {
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < 2000; i++) {
      Sample sample = Sample.of(random);
      assertThat(expanded(sample.packed, sample.plain.length)).isEqualTo(sample.plain);
    }
  }

  @Test
  void shouldRefuseAWrongLengthAndATruncatedSource() {
    SplittableRandom random = new SplittableRandom(2);
    for (int i = 0; i < 500; i++) {
      Sample sample = Sample.of(random);
      int length = sample.plain.length;
      assertThat(expanded(sample.packed, random.nextInt(length))).isEmpty();
      assertThat(expanded(sample.packed, length + 1 + random.nextInt(64))).isEmpty();
      byte[] truncated = Arrays.copyOf(sample.packed, random.nextInt(sample.packed.length));
      assertThat(expanded(truncated, length)).isEmpty();
    }
  }

  /** Returns the decompressed bytes, or an empty array if the decoder rejects the input. */
  private static byte[] expanded(byte[] packed, int length) {
    try (Bytes source = Bytes.of(packed);
        Bytes target = Bytes.of(new byte[length])) {
      return LzfDecoder.expand(source.address(), source.length(), target.address(), length)
          ? Memory.bytes(target.address(), length)
          : new byte[0];
    }
  }
}

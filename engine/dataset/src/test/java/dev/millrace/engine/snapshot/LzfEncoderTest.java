package dev.millrace.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.memory.Memory;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests {@link LzfEncoder} against our decoder. {@link RdbWithRedisTest} has Redis decode it. */
class LzfEncoderTest {
  private final LzfEncoder encoder = new LzfEncoder();

  @Test
  void everyBlockShouldExpandToItselfAndGrowByAThirtySecondAtMost() {
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < 1500; i++) {
      int longest = i % 20 == 0 ? LzfEncoder.BLOCK_BYTES : i % 2 == 0 ? 10_000 : 70;
      requireRoundTrip(repetitive(random, 1 + random.nextInt(longest)));
    }
    requireRoundTrip(new byte[LzfEncoder.BLOCK_BYTES]);
    requireRoundTrip(Bytes.noise(random, LzfEncoder.BLOCK_BYTES));
  }

  @Test
  void aRepetitionShouldBeUsedOnlyWithinTheReachOfAReference() {
    byte[] phrase = Bytes.noise(new SplittableRandom(2), 200);
    int[] sizes = new int[2];
    for (int beyond = 0; beyond < 2; beyond++) {
      int distance = 8192 + beyond;
      byte[] block = Arrays.copyOf(phrase, distance + phrase.length);
      System.arraycopy(phrase, 0, block, distance, phrase.length);
      sizes[beyond] = requireRoundTrip(block).length;
    }

    assertThat(sizes[1] - sizes[0]).isGreaterThan(phrase.length * 9 / 10);
  }

  @Test
  void textShouldBeCompressedAfterAStretchOfNoiseOfAnyLength() {
    SplittableRandom random = new SplittableRandom(4);
    for (int noiseBytes = 0; noiseBytes < 50_000; noiseBytes += 997) {
      byte[] text = new byte[12_000];
      for (int at = 0; at < text.length; at += 20) {
        byte[] line = "the line is %07d\n".formatted(at).getBytes(StandardCharsets.US_ASCII);
        System.arraycopy(line, 0, text, at, line.length);
      }
      byte[] block = Arrays.copyOf(Bytes.noise(random, noiseBytes), noiseBytes + text.length);
      System.arraycopy(text, 0, block, noiseBytes, text.length);
      assertThat(requireRoundTrip(block).length).isLessThan(noiseBytes * 33 / 32 + text.length / 2);
    }
  }

  @Test
  void noiseThatRepeatsShouldBeCompressedWhateverItsPeriod() {
    SplittableRandom random = new SplittableRandom(5);
    for (int period = 1; period <= 8192; period += 1 + period / 9) {
      byte[] block = Bytes.noise(random, LzfEncoder.BLOCK_BYTES);
      for (int at = period; at < block.length; at++) {
        block[at] = block[at - period];
      }
      assertThat(requireRoundTrip(block).length)
          .as("period %d", period)
          .isLessThan(block.length / 2);
    }
  }

  @Test
  void theResultShouldNotDependOnEarlierBlocksOrOnBytesAfterTheEnd() {
    SplittableRandom random = new SplittableRandom(3);
    byte[] buffer = repetitive(random, 400);
    byte[] expected = requireRoundTrip(Arrays.copyOf(buffer, 60));
    for (int i = 0; i < 300; i++) {
      int _ = encoder.pack(repetitive(random, 400), 1 + random.nextInt(400));
      int size = encoder.pack(buffer, 60);
      assertThat(Arrays.copyOf(encoder.packed(), size)).isEqualTo(expected);
    }
  }

  private byte[] requireRoundTrip(byte[] block) {
    int size = encoder.pack(block, block.length);
    if (size == LzfEncoder.literalBytes(block.length)) {
      assertThat(encoder.packAsLiterals(block, block.length)).isEqualTo(size);
    }
    byte[] packed = Arrays.copyOf(encoder.packed(), size);
    assertThat(size).isLessThanOrEqualTo(block.length + Math.ceilDiv(block.length, 32));
    try (Bytes source = Bytes.of(packed);
        Bytes target = Bytes.of(new byte[block.length])) {
      assertThat(LzfDecoder.expand(source.address(), size, target.address(), block.length))
          .isTrue();
      assertThat(Memory.bytes(target.address(), block.length)).isEqualTo(block);
    }
    return packed;
  }

  /** Noise, mixed with copies of earlier bytes of any length and distance. */
  private static byte[] repetitive(SplittableRandom random, int length) {
    byte[] block = Bytes.noise(random, length);
    for (int at = 1; at < length; at += random.nextInt(random.nextBoolean() ? 3 : 70)) {
      int distance = 1 + random.nextInt(Math.min(at, random.nextBoolean() ? 10 : 9000));
      int end = Math.min(length, at + 1 + random.nextInt(random.nextBoolean() ? 20 : 600));
      for (; at < end; at++) {
        block[at] = block[at - distance];
      }
    }
    return block;
  }
}

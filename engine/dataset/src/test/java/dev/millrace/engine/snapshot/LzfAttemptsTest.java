package dev.millrace.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.util.SplittableRandom;
import java.util.function.IntPredicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests which strings of an RDB file are tried with LZF. */
class LzfAttemptsTest {
  private static final int STRINGS = 10_000;
  private static final int VALUE_BYTES = 200;

  /** Returns the size of each value in an RDB whose values are zeros or random. */
  private static long[] sizes(IntPredicate isCompressible) throws IOException {
    SplittableRandom random = new SplittableRandom(1);
    long[] sizes = new long[STRINGS];
    try (Region value = new Region(VALUE_BYTES);
        RdbWriter writer =
            new RdbWriter(Channels.newChannel(OutputStream.nullOutputStream()), true, false)) {
      for (int i = 0; i < STRINGS; i++) {
        for (int at = 0; at < VALUE_BYTES; at += Long.BYTES) {
          Memory.putLong(value.address() + at, isCompressible.test(i) ? 0 : random.nextLong());
        }
        long before = writer.bytes();
        writer.string(value.address(), 1, value.address(), VALUE_BYTES);
        sizes[i] = writer.bytes() - before;
      }
    }
    return sizes;
  }

  private static long compressed(IntPredicate isCompressible) throws IOException {
    return LongStream.of(sizes(isCompressible)).filter(bytes -> bytes < VALUE_BYTES).count();
  }

  @Test
  void afterManyFailuresOnlyASampleOfThatLengthIsTried() {
    LzfAttempts attempts = new LzfAttempts();
    assertThat(LongStream.range(0, STRINGS).filter(_ -> attempts.shouldTry(36)).count())
        .isLessThan(STRINGS / 10);
    assertThat(LongStream.range(0, 100).allMatch(_ -> attempts.shouldTry(VALUE_BYTES))).isTrue();
  }

  @Test
  void compressionResumesSoonAfterARunOfRandomValues() throws IOException {
    assertThat(compressed(i -> i >= STRINGS - 1000)).isBetween(960L, 999L);
  }

  @Test
  void oneCompressibleValueInAHundredIsAlwaysCompressed() throws IOException {
    assertThat(compressed(i -> i % 100 == 0)).isEqualTo(STRINGS / 100);
  }
}

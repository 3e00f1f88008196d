package dev.millrace.engine.command.bitmap;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.bitmap.BitCombiner.Operation;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class BitCombinerTest {
  private static final int BYTES_MAX = 10_000;

  private final SplittableRandom random = new SplittableRandom(64);

  @ParameterizedTest
  @EnumSource
  void combineShouldMatchAByteByByteComputation(Operation operation) {
    try (Region region = new Region(2 * BYTES_MAX + 16)) {
      for (int round = 0; round < 30; round++) {
        int length = 1 + random.nextInt(BYTES_MAX);
        byte[] both = new byte[2 * length];
        random.nextBytes(both);
        long a = region.address() + random.nextInt(16);
        Memory.put(a, both, 0, both.length);
        byte[] expected = both.clone();
        for (int i = 0; i < length; i++) {
          expected[i] =
              (byte)
                  switch (operation) {
                    case AND -> both[i] & both[length + i];
                    case OR -> both[i] | both[length + i];
                    case XOR -> both[i] ^ both[length + i];
                    case NOR -> ~(both[i] | both[length + i]);
                  };
        }

        new BitCombiner().combine(operation, a, a + length, a, length);

        assertThat(Memory.bytes(a, both.length)).isEqualTo(expected);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"100, 20000", "12000, 300"})
  void shouldFindAndCountASingleBitInAnyRange(int bytes, int rounds) {
    try (Region region = new Region(bytes)) {
      for (int round = 0; round < rounds; round++) {
        int bit = random.nextInt(2);
        int position = random.nextInt(8 * bytes);
        int first = random.nextInt(8 * bytes);
        int last = random.nextInt(first, 8 * bytes);
        Memory.fill(region.address(), bytes, (byte) (bit - 1));
        Bits.putField(region.address(), position, 1, bit);
        int found = position >= first && position <= last ? 1 : 0;

        assertThat(Bits.find(region.address(), first, last, bit))
            .isEqualTo(found == 1 ? position : -1);
        assertThat(Bits.count(region.address(), first, last))
            .isEqualTo(bit == 1 ? found : last - first + 1 - found);
      }
    }
  }
}

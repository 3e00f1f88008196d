package dev.millrace.engine.struct;

import static dev.millrace.engine.struct.HyperLogLog.DENSE_BYTES;
import static dev.millrace.engine.struct.HyperLogLog.EMPTY_BYTES;
import static dev.millrace.engine.struct.HyperLogLog.REGISTERS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests merging HyperLogLogs. The expected result is a single HyperLogLog that receives every
 * register update directly.
 */
class RegisterUnionTest {
  @ParameterizedTest
  @ValueSource(ints = {1, 5, 31, 32, 51, 63})
  void mergingShouldKeepTheMaximumOfEachRegister(int rankMax) {
    RandomGenerator random = new SplittableRandom(rankMax);
    RegisterUnion union = new RegisterUnion();
    try (Region empty = new Region(EMPTY_BYTES);
        Region value = new Region(DENSE_BYTES);
        Region expected = new Region(DENSE_BYTES)) {
      HyperLogLog.create(empty.address());
      HyperLogLog.toDense(empty.address(), EMPTY_BYTES, expected.address());
      for (int raises : new int[] {0, 10, 3000, 3000, 50_000, 50_000}) {
        HyperLogLog.toDense(empty.address(), EMPTY_BYTES, value.address());
        for (int i = 0; i < raises; i++) {
          int register = random.nextInt(REGISTERS);
          int rank = 1 + random.nextInt(rankMax);
          HyperLogLog.raiseDense(value.address(), register, rank);
          HyperLogLog.raiseDense(expected.address(), register, rank);
        }

        assertThat(union.merge(value.address(), DENSE_BYTES)).isTrue();
        union.writeTo(value.address());

        assertThat(Memory.equal(value.address(), expected.address(), DENSE_BYTES)).isTrue();
        assertThat(union.count())
            .isEqualTo(HyperLogLog.count(expected.address(), DENSE_BYTES, new int[64]));
      }
    }
  }
}

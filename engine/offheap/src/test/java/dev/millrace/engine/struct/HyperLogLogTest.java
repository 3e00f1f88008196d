package dev.millrace.engine.struct;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the estimator's error, and that the sparse and dense encodings agree. */
class HyperLogLogTest {
  private static final int SETS = 1_500;

  /**
   * The largest standard error that the test accepts. It leaves no margin over the theoretical
   * value, 1.04 / sqrt(16384) = 0.8125 %.
   *
   * <p>The test therefore needs a fixed seed. Between seeds, the result has a relative variation of
   * 1 / sqrt(2 * SETS) = 1.8 %.
   */
  private static final double STANDARD_ERROR_MAX = 0.0081;

  @ParameterizedTest
  @ValueSource(ints = {1_000, 10_000, 50_000})
  @Tag("slow")
  void shouldStayWithinTheDocumentedStandardError(int cardinality) {
    SplittableRandom random = new SplittableRandom(42);
    int[] histogram = new int[64];
    double squares = 0;
    double errors = 0;
    int sets = Math.max(200, Math.min(SETS, 20_000_000 / cardinality));
    try (Region region = new Region(HyperLogLog.DENSE_BYTES + 64)) {
      long dense = region.address();
      long element = dense + HyperLogLog.DENSE_BYTES;
      for (int set = 0; set < sets; set++) {
        empty(dense, element);
        for (int i = 0; i < cardinality; i++) {
          Memory.putLong(element, random.nextLong());
          long hash = HyperLogLog.hash(element, 8);
          HyperLogLog.raiseDense(dense, HyperLogLog.register(hash), HyperLogLog.rank(hash));
        }
        double error =
            (double) (HyperLogLog.count(dense, HyperLogLog.DENSE_BYTES, histogram) - cardinality)
                / cardinality;
        squares += error * error;
        errors += error;
      }
    }
    assertThat(Math.sqrt(squares / sets)).isLessThan(STANDARD_ERROR_MAX);
    assertThat(Math.abs(errors / sets)).as("bias").isLessThan(0.002);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  @Tag("slow")
  void sparseAndDenseEncodingsShouldHoldTheSameRegisters(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    try (Region region = new Region(3 * HyperLogLog.DENSE_BYTES + 64)) {
      long dense = region.address();
      long converted = dense + HyperLogLog.DENSE_BYTES;
      long sparse = converted + HyperLogLog.DENSE_BYTES;
      empty(dense, sparse);
      HyperLogLog.create(sparse);
      int bytes = HyperLogLog.EMPTY_BYTES;
      SparseRegisters registers = new SparseRegisters();
      registers.begin();
      while (bytes < 6_000) {
        // Jump to a random register, then update a few registers in ascending order. This tests
        // both ways to find a register: searching from the start, and continuing the last search.
        int register = random.nextInt(HyperLogLog.REGISTERS);
        for (int i = random.nextInt(6); i >= 0 && register < HyperLogLog.REGISTERS; i--) {
          int rank = 1 + random.nextInt(3);
          assertThat(registers.locate(sparse, bytes, register)).isTrue();
          boolean raises = registers.wouldRaise(sparse, rank);
          assertThat(HyperLogLog.raiseDense(dense, register, rank)).isEqualTo(raises);
          if (raises) {
            assertThat(registers.growth(sparse))
                .isLessThanOrEqualTo(SparseRegisters.GROWTH_BYTES_MAX);
            bytes = registers.raise(sparse, bytes, rank);
          }
          register += random.nextInt(3);
        }
      }
      assertThat(HyperLogLog.toDense(sparse, bytes, converted)).isTrue();
      Memory.putByte(converted + 4, (byte) 0);
      assertThat(Memory.equal(dense, converted, HyperLogLog.DENSE_BYTES)).isTrue();
      int[] histogram = new int[64];
      assertThat(HyperLogLog.count(sparse, bytes, histogram))
          .isEqualTo(HyperLogLog.count(dense, HyperLogLog.DENSE_BYTES, histogram));
    }
  }

  @Test
  void shouldRejectATruncatedSparseEncoding() {
    try (Region region = new Region(2 * HyperLogLog.DENSE_BYTES)) {
      long value = region.address();
      HyperLogLog.create(value);
      assertThat(new RegisterUnion().merge(value, HyperLogLog.EMPTY_BYTES)).isTrue();
      assertThat(new RegisterUnion().merge(value, HyperLogLog.EMPTY_BYTES - 1)).isFalse();
      assertThat(HyperLogLog.count(value, HyperLogLog.EMPTY_BYTES - 1, new int[64])).isEqualTo(-1);
      assertThat(
              HyperLogLog.toDense(
                  value, HyperLogLog.EMPTY_BYTES - 1, value + HyperLogLog.DENSE_BYTES))
          .isFalse();
    }
  }

  @Test
  void shouldRejectSparseRunsWhoseTotalOverflowsAnInt() {
    int runs = Integer.MAX_VALUE / HyperLogLog.REGISTERS + 1;
    int bytes = HyperLogLog.HEADER_BYTES + 2 * runs + 1;
    try (Region region = new Region(bytes + HyperLogLog.DENSE_BYTES)) {
      long sparse = region.address();
      HyperLogLog.create(sparse);
      for (int i = 0; i < runs; i++) {
        // Write an XZERO opcode: a run of 16,384 zero registers.
        Memory.putByte(sparse + HyperLogLog.HEADER_BYTES + 2L * i, (byte) 0x7f);
        Memory.putByte(sparse + HyperLogLog.HEADER_BYTES + 2L * i + 1, (byte) 0xff);
      }
      Memory.putByte(sparse + bytes - 1, (byte) 0xff);
      assertThat(new RegisterUnion().merge(sparse, bytes)).isFalse();
      assertThat(HyperLogLog.toDense(sparse, bytes, sparse + bytes)).isFalse();
      assertThat(HyperLogLog.count(sparse, bytes, new int[64])).isEqualTo(-1);
    }
  }

  /** Creates an empty dense value by converting an empty sparse one. */
  private static void empty(long dense, long scratch) {
    HyperLogLog.create(scratch);
    assertThat(HyperLogLog.toDense(scratch, HyperLogLog.EMPTY_BYTES, dense)).isTrue();
  }
}

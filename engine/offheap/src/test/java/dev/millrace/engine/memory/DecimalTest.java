package dev.millrace.engine.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Compares the decimal length of numbers with the JDK's formatting. */
class DecimalTest {

  @Test
  void lengthShouldBeExactAroundEveryPowerOfTwoAndTen() {
    for (long base : new long[] {2, 10}) {
      long power = 1;
      for (int exponent = 0; exponent < Long.SIZE; exponent++, power *= base) {
        for (long value : new long[] {power - 1, power, -power, 1 - power}) {
          assertThat(Decimal.length(value))
              .as("%d", value)
              .isEqualTo(Long.toString(value).length());
        }
      }
    }
  }
}

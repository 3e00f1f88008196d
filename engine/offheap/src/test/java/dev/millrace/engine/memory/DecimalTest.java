package dev.millrace.engine.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Compares decimal texts with the JDK's. */
class DecimalTest {
  private static final Pattern CANONICAL = Pattern.compile("0|-?[1-9][0-9]*");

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

  @Test
  void onlyCanonicalTextsShouldParseWhicheverByteIsChanged() {
    try (Region text = new Region(Decimal.MAX_LENGTH)) {
      for (long longest : new long[] {Long.MAX_VALUE, Long.MIN_VALUE, 999_999_999_999_999_999L}) {
        for (long value = longest; value != 0; value /= 10) {
          for (int change = 0; change < Decimal.length(value) * 256; change++) {
            byte[] bytes = Decimal.bytes(value);
            bytes[change / 256] = (byte) change;
            assertParsesLikeTheJdk(bytes, text.address());
          }
        }
      }
    }
  }

  private static void assertParsesLikeTheJdk(byte[] bytes, long address) {
    Memory.put(address, bytes, 0, bytes.length);
    String text = new String(bytes, StandardCharsets.ISO_8859_1);
    boolean isLong =
        CANONICAL.matcher(text).matches() && new BigInteger(text).bitLength() < Long.SIZE;
    assertThat(Decimal.isLong(address, bytes.length)).as("%s", text).isEqualTo(isLong);
    if (isLong) {
      assertThat(Decimal.parse(address, bytes.length)).isEqualTo(Long.parseLong(text));
    }
  }
}

package dev.millrace.engine.command.string;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks {@link DecimalSum} against {@link LongDouble}. {@link LongDoubleTest} in turn checks that
 * class against Redis.
 */
class DecimalSumTest {
  private static final int PAIRS = 100_000;

  @AutoClose private final Region region = new Region(100);
  private final DecimalSum sum = new DecimalSum();

  @Test
  void fastPathSumsShouldMatchLongDoubleArithmetic() {
    RandomGenerator random = new SplittableRandom(1);
    int accepted = 0;
    for (int i = 0; i < PAIRS; i++) {
      String first = number(random);
      String second = random.nextInt(8) == 0 ? nearlyOpposite(first, random) : number(random);
      Optional<String> got = sum.set(put(first), first.length()) ? plus(second) : Optional.empty();
      if (got.isPresent()) {
        accepted++;
        assertThat(got).as("%s + %s", first, second).contains(expected(first, second));
      }
    }
    assertThat(accepted).isGreaterThan(PAIRS * 3 / 4);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.37", "-0.001", "19.99", "1"})
  void typicalCountersShouldAlwaysUseTheFastPath(String step) {
    String value = "1000";
    sum.set(1000);
    for (int i = 0; i < 2000; i++) {
      value = expected(value, step);
      assertThat(plus(step)).contains(value);
      assertThat(sum.set(put(value), value.length())).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {Long.MIN_VALUE, Long.MIN_VALUE + 1, Long.MAX_VALUE, Long.MAX_VALUE - 1, 0})
  void extremeIntegersShouldNeverGiveAWrongSum(long value) {
    for (String step : new String[] {"0.5", "0.75", "-0.5", "-1", "1", "0", "-0.75"}) {
      sum.set(value);
      assertThat(plus(step)).isIn(Optional.empty(), Optional.of(expected("" + value, step)));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "-", ".", "+1", "1e3", "inf", "0x10", " 1", "1 ", "1.2.3", "--1"})
  void shouldRejectTextThatIsNotAPlainDecimal(String text) {
    assertThat(sum.set(put(text), text.length())).isFalse();
  }

  private Optional<String> plus(String text) {
    return sum.add(put(text), text.length())
        ? Optional.of(new String(sum.text(), US_ASCII))
        : Optional.empty();
  }

  private long put(String text) {
    Memory.put(region.address(), text.getBytes(US_ASCII), 0, text.length());
    return region.address();
  }

  private static String expected(String first, String second) {
    return Objects.requireNonNull(parse(first).plus(parse(second))).toString();
  }

  private static LongDouble parse(String text) {
    return Objects.requireNonNull(LongDouble.parse(text.getBytes(US_ASCII)));
  }

  private static String nearlyOpposite(String number, RandomGenerator random) {
    String opposite = number.startsWith("-") ? number.substring(1) : "-" + number;
    return opposite.substring(0, opposite.length() - 1) + random.nextInt(10);
  }

  private static String number(RandomGenerator random) {
    String sign = random.nextInt(3) == 0 ? "-" : "";
    String whole = random.nextInt(3) == 0 ? "0" : digits(random, 1 + random.nextInt(19));
    return sign + whole + (random.nextInt(6) == 0 ? "" : "." + digits(random, random.nextInt(21)));
  }

  /**
   * Returns random digits. Favors runs of nines and zeros, which cause carries, and fives, which
   * cause rounding ties.
   */
  private static String digits(RandomGenerator random, int count) {
    String[] alphabets = {"0123456789", "9", "00000001", "05", "99999990"};
    String alphabet = alphabets[random.nextInt(alphabets.length)];
    StringBuilder digits = new StringBuilder();
    while (digits.length() < count) {
      digits.append(alphabet.charAt(random.nextInt(alphabet.length())));
    }
    return digits.toString();
  }
}

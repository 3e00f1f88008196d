package dev.millrace.engine.admin.info;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Locale;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class InfoWriterTest {
  @Test
  void decimalFormattingShouldMatchStringFormat() {
    SplittableRandom random = new SplittableRandom(64);
    assertThat(InfoWriter.fixed(1.005, 2)).isEqualTo("1.01");
    for (int i = 0; i < 20_000; i++) {
      double value = random.nextLong(-10, 1L << random.nextInt(1, 50)) / 1e3;
      int digits = random.nextInt(1, 7);
      assertThat(InfoWriter.fixed(value, digits))
          .isEqualTo(String.format(Locale.ROOT, "%." + digits + "f", value));
    }
  }
}

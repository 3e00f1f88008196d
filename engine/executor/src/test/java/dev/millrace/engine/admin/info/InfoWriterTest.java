package dev.millrace.engine.admin.info;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Locale;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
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

  @Test
  void integersShouldBeWrittenAsByLongToString() {
    SplittableRandom random = new SplittableRandom(64);
    InfoWriter out = new InfoWriter();
    StringBuilder expected = new StringBuilder();
    LongStream.concat(
            LongStream.of(0, -1, 9, -9, 10, -10, Long.MAX_VALUE, Long.MIN_VALUE),
            random.longs(2000).map(value -> value >> random.nextInt(Long.SIZE)))
        .forEach(value -> {
          out.field("n", value);
          expected.append("n:").append(value).append("\r\n");
        });

    assertThat(out).hasToString(expected.toString());
  }

  @Test
  void aCharWhoseLowByteIsALineFeedShouldNotEndALine() {
    InfoWriter out = new InfoWriter();

    out.field("name", "a" + (char) 0x10a + "\n" + (char) 0xe9);

    assertThat(out).hasToString("name:a?_" + (char) 0xe9 + "\r\n");
  }

  @Test
  void aByteCountShouldHaveAHumanReadableCompanion() {
    InfoWriter out = new InfoWriter();

    out.memory("small", 1023);
    out.memory("large", 3 << 19);

    assertThat(out)
        .hasToString("small:1023\r\nsmall_human:1023B\r\nlarge:1572864\r\nlarge_human:1.50M\r\n");
  }
}

package dev.millrace.tools.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StatusLineTest {
  private final ByteArrayOutputStream terminal = new ByteArrayOutputStream();
  private final StatusLine line =
      new StatusLine(new PrintStream(terminal, true, StandardCharsets.UTF_8));
  private final OutputStream out = line.beside(terminal);

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          100 |   0 | 10 | reading: 0 %
          100 |  25 | 10 | reading: 25 %, about 30 s left
          100 |  10 | 60 | reading: 10 %, about 9 min left
          100 | 150 | 10 | reading: 99 %, about 1 s left
            0 |   0 | 10 | reading, for 10 s
          """)
  void workShouldSayHowFarItIsAndWhatTimeIsLeft(long total, long done, long seconds, String text) {
    try (Work work = Work.begin("reading", total)) {
      work.advance(done);

      assertThat(work.describe(TimeUnit.SECONDS.toNanos(seconds))).isEqualTo(text);
    }
  }

  @Test
  void outputShouldReplaceTheLine() throws IOException {
    line.show("busy");
    out.write("x\n".getBytes(StandardCharsets.UTF_8));

    assertThat(terminal.toString(StandardCharsets.UTF_8)).isEqualTo("\rbusy\r\r    \rx\n");
  }

  @Test
  void theLineShouldNotOverwriteAnUnfinishedLineOfOutput() throws IOException {
    out.write("half".getBytes(StandardCharsets.UTF_8));
    line.show("busy");

    assertThat(terminal.toString(StandardCharsets.UTF_8)).isEqualTo("half");
  }
}

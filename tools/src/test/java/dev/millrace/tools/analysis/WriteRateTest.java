package dev.millrace.tools.analysis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.aof.Moment;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;

class WriteRateTest {
  @Test
  void l7_aMultiDayChartShouldStillShowShortPeaks() {
    long start = 1_700_000_000_000L;
    WriteRate rate = new WriteRate();
    for (long second = 0; second < 250_000; second++) {
      rate.at(start + second * 1000).add(second / 5 == 100 ? 7777 : 1, 50);
    }
    StringWriter chart = new StringWriter();
    rate.print(new PrintWriter(chart));

    assertThat(chart.toString())
        .contains("busiest 5 s", " 7,777 ", "Most writes at " + Moment.of(start + 500_000));
    assertThat(chart.toString().lines()).hasSizeLessThan(45);
  }
}

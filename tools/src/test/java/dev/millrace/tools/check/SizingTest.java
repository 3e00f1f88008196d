package dev.millrace.tools.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.resp.InfoText;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SizingTest {
  private static Sizing.Counters counters(
      int backlog, long offset, long input, long writes, long reads) {
    String info =
        "used_memory:%d\nrepl_backlog_active:%d\nmaster_repl_offset:%d\ntotal_net_input_bytes:%d"
            .formatted(4L << 30, backlog, offset, input);
    return new Sizing.Counters(new InfoText(info), writes, reads);
  }

  private static String json(Sizing.Counters before, Sizing.Counters after) {
    Report report = new Report("server");
    Sizing.report(before, after, Duration.ofSeconds(10), Duration.ofHours(1), report);
    return report.json();
  }

  @Test
  void theExampleOfTheManualShouldGiveItsFigures() {
    assertThat(json(counters(1, 0, 0, 0, 0), counters(1, 20 << 20, 1, 1, 1)))
        .contains(
            "2.0 MB/s",
            "aof-retention-size 12gb",
            "volume of 32 GB",
            "plan 6.2 GB",
            "\"write_rate_estimated\":false");
  }

  @ParameterizedTest
  @CsvSource({"1025000,1000,1000,100000", "90000,0,1000,0", "100,1000,1,5000"})
  void withoutABacklogTheRateShouldBeEstimatedFromWritesOnly(
      long input, long writes, long reads, long rate) {
    assertThat(json(counters(0, 0, 0, 0, 0), counters(0, writes, input, writes, reads)))
        .contains("\"write_bytes_per_second\":" + rate + ",", "estimated from");
  }

  /** A Millrace server with 512 MB of data, measured while it writes 10 MB/s. */
  private static String ofMillrace(String peaks, long historySeconds, Duration outage) {
    InfoText info =
        new InfoText(
            "used_memory:%d\nrepl_backlog_active:1\nmaster_repl_offset:%d\nlog_peak_write_bytes:%s\nlog_write_history_seconds:%d"
                .formatted(512 << 20, 100 << 20, peaks, historySeconds));
    Report report = new Report("server");
    Sizing.Counters after = new Sizing.Counters(info, 1, 1);
    Sizing.report(counters(1, 0, 0, 0, 0), after, Duration.ofSeconds(10), outage, report);
    return report.json();
  }

  @Test
  void aBurstShouldCountWithItsSizeAndNotWithItsRate() {
    assertThat(ofMillrace("1h=2147483648,24h=2147483648", 604_800, Duration.ofDays(1)))
        .contains("2.0 GB in the busiest 24h of the last 168h", "aof-retention-size 3gb")
        .doesNotContain("peak load", "Check again");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "30m=30,1h=60,2h=120 | 90 | 90",
        "30m=50,1h=50,2h=51 | 90 | 51",
        "30m=30,1h=60,2h=120 | 1 | 30",
        "30m=30,1h=60,2h=120 | 300 | 300"
      })
  void anOutageThatTheServerDoesNotListShouldGetAnUpperBound(
      String peaks, long minutes, long bytes) {
    assertThat(ofMillrace(peaks, 604_800, Duration.ofMinutes(minutes)))
        .contains("\"outage_write_bytes\":" + bytes + ",");
  }

  @Test
  void aShortHistoryShouldBeNamed() {
    assertThat(ofMillrace("1h=600", 120, Duration.ofHours(1)))
        .contains("600 B in 1h, if the writes of the last 2m repeat. Check again");
  }

  @Test
  void countersThatWereResetShouldGiveNoRetention() {
    assertThat(json(counters(0, 0, 900, 9, 9), counters(0, 0, 100, 1, 1)))
        .contains("incomplete")
        .doesNotContain("retention");
  }

  @ParameterizedTest
  @CsvSource({"subexpiry=7,true", "keys_with_volatile_items=7,true", "subexpiry=0,false"})
  void hashesWithExpiringFieldsShouldBeWarnedOf(String counter, boolean isWarned) {
    Sizing.Counters counters =
        new Sizing.Counters(new InfoText("used_memory:1\ndb3:keys=9,expires=0," + counter), 0, 0);
    assertThat(json(counters, counters).contains("7 hashes have expiring fields"))
        .isEqualTo(isWarned);
  }
}

package dev.millrace.tools.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZonedDateTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the parsing of user-supplied times. */
class MomentTest {
  private static final ZonedDateTime NOW =
      ZonedDateTime.parse("2026-01-31T18:41:00.999+01:00[Europe/Berlin]");
  private static final long SECOND = Instant.parse("2026-01-31T17:31:00Z").toEpochMilli();

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-01-31 18:31:00",
        "2026-01-31 18:31",
        "18:31",
        "31 Jan 2026 18:31:00",
        "2026-01-31T17:31:00Z",
        "2026-01-31T18:31:00+01:00",
        "2026-01-31 18:31:00+01",
        "2026-01-31 17:31 UTC",
        "Sat, 31 Jan 2026 18:31:00 +0100",
        "10 minutes ago",
        "9m60s ago",
        "10m",
        "10 min ago",
        "1/31/2026, 6:31:00\u202fPM",
        "01/31/2026 06:31 PM",
        "2026-01-31 17:31:00 UTC",
        "@1769880660",
        "1769880660",
        "1769880660999"
      })
  void shouldRoundUpToTheEndOfTheSecond(String typed) {
    assertThat(Moment.lastMillisOf(typed, NOW)).isEqualTo(SECOND + 999);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"2026-01-31T18:31:00.250+01:00", "2026-01-31 18:31:00,25", "@1769880660.250000"})
  void shouldNotRoundFractionalSeconds(String typed) {
    assertThat(Moment.lastMillisOf(typed, NOW)).isEqualTo(SECOND + 250);
  }

  @Test
  void nowShouldBeTheCurrentTime() {
    assertThat(Moment.lastMillisOf("now", NOW)).isEqualTo(NOW.toInstant().toEpochMilli());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "UTC",
        "2026-02-30 10:00",
        "25:00",
        "01/02/2026, 18:31:00",
        "1M",
        "3 fortnights ago",
        "2026-10-25 02:30",
        "2026-03-29 02:30"
      })
  void shouldRejectInvalidOrAmbiguousTimes(String typed) {
    assertThatThrownBy(() -> Moment.lastMillisOf(typed, NOW)).isInstanceOf(DateTimeException.class);
  }
}

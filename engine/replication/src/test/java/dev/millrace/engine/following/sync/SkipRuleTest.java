package dev.millrace.engine.following.sync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.following.queue.ReplayMeter.Reading;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SkipRuleTest {
  private static final long MB = 1_000_000;
  private static final long PERCENT_NANOS = 10_000_000;

  @Test
  void aLargeBaseDoesNotPayOnALinkThatIsLittleFasterThanTheExecutor() {
    Reading second = new Reading(12 * MB, 100 * PERCENT_NANOS, 100 * PERCENT_NANOS);
    assertThat(SkipRule.pays(second, 300 * MB, 1000 * MB, 8 * MB)).isFalse();
    assertThat(SkipRule.pays(second, 300 * MB, 1000 * MB, 100 * MB)).isTrue();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a long outage of slow commands, 12, 100, 300, 30, true",
    "a long outage of quick commands, 150, 90, 900, 130, true",
    "a slow link, 2, 5, 900, 30, false",
    "a link about as fast as the executor, 50, 55, 900, 30, false",
    "a short outage, 50, 100, 40, 1, false",
    "a large dataset and few writes, 50, 100, 300, 2000, false",
    "large values that execute as fast as they arrive, 500, 100, 5000, 100, false",
    "nothing measured, 0, 0, 900, 1, false"
  })
  void aBasePaysOnlyIfExecutingSetsThePaceAndItSavesHalf(
      String situation,
      long mbPerSecond,
      int busyPercent,
      long streamMb,
      long baseMb,
      boolean pays) {
    Reading second =
        new Reading(mbPerSecond * MB, busyPercent * PERCENT_NANOS, 100 * PERCENT_NANOS);
    assertThat(SkipRule.pays(second, streamMb * MB, baseMb * MB)).as(situation).isEqualTo(pays);
  }
}

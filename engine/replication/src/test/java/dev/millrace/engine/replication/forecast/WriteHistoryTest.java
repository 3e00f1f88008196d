package dev.millrace.engine.replication.forecast;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class WriteHistoryTest {
  private static final long MINUTE = 60_000;
  private static final long HOUR = 60 * MINUTE;
  private static final long DAY = 24 * HOUR;
  private static final long GB = 1_000_000_000;

  private final WriteHistory history = new WriteHistory(0);

  /** Each night has 2 GB in four minutes. */
  private void nights(int count) {
    for (int day = 0; day < count; day++) {
      history.add(2 * GB, day * DAY + HOUR, day * DAY + HOUR + 4 * MINUTE);
    }
    history.advance(count * DAY);
  }

  @Test
  void withoutWritesEveryOutageShouldBeCovered() {
    history.advance(DAY);

    assertThat(history.shortestMillis(1)).isInfinite();
    assertThat(history.mostBytes(HOUR)).isZero();
  }

  @Test
  void theBusiestStretchShouldDecideHoweverCalmItIsNow() {
    nights(7);

    assertThat(history.shortestMillis(GB)).isCloseTo(2 * MINUTE, within(1.0));
    assertThat(history.shortestMillis(3 * GB)).isCloseTo(DAY + 2 * MINUTE, within(1.0));
    assertThat(history.mostBytes(HOUR)).isEqualTo(2 * GB);
    assertThat(history.mostBytes(DAY)).isBetween(2 * GB, 5 * GB / 2);
  }

  @Test
  void aBurstShouldBeForgottenAfterSevenDays() {
    nights(1);
    history.advance(7 * DAY + HOUR);
    assertThat(history.mostBytes(HOUR)).isEqualTo(2 * GB);

    history.advance(7 * DAY + 2 * HOUR);
    assertThat(history.mostBytes(HOUR)).isZero();
    assertThat(history.spanMillis()).isEqualTo(7 * DAY);
  }

  @Test
  void aShortHistoryShouldBeAssumedToRepeat() {
    history.add(GB, 0, MINUTE);
    history.advance(3 * MINUTE);

    assertThat(history.shortestMillis(7 * GB / 2)).isCloseTo(9.5 * MINUTE, within(1.0));
    assertThat(history.mostBytes(HOUR)).isEqualTo(20 * GB);
  }

  @Test
  void aSteadyRateShouldGiveTheSizeDividedByTheRate() {
    history.add(90_500, 0, 90_500);

    for (long bytes : new long[] {0, 10_000, 80_000, 90_500, 10_000_000}) {
      assertThat(history.shortestMillis(bytes)).isCloseTo((double) bytes, within(2.0));
    }
  }

  @Test
  void writesFromBeforeTheHistoryShouldCountForSevenDaysAtMost() {
    history.add(14 * GB, -14 * DAY, 0);

    assertThat(history.spanMillis()).isEqualTo(7 * DAY);
    assertThat(history.mostBytes(DAY)).isCloseTo(GB, within(GB / 100));
  }

  @Test
  void theSizeThatIsNamedForAnOutageShouldCoverIt() {
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < 300; i++) {
      long from = history.endMillis() + random.nextLong(i * MINUTE + 1);
      history.add(random.nextLong(GB), from, from + random.nextLong(10 * MINUTE));
      long outage = 1 + random.nextLong(random.nextBoolean() ? HOUR : 9 * DAY);

      assertThat(history.shortestMillis(history.mostBytes(outage))).isGreaterThan(outage - 1.0);
    }
  }

  @Test
  void theStepsShouldBeBoundedAndHoldEveryByte() {
    assertThat(history.stepMinutes(1024)).isOne();
    nights(7);

    assertThat(history.stepMinutes(1024)).isEqualTo(10);
    assertThat(history.steps(10)).hasSize(1009);
    assertThat(Arrays.stream(history.steps(10)).sum()).isEqualTo(14 * GB);
  }
}

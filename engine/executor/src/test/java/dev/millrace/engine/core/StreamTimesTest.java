package dev.millrace.engine.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class StreamTimesTest {
  private final StreamTimes times = new StreamTimes();

  @Test
  void shouldAccuratelyEstimateTheAgeOfWritesUpToOneDayOld() {
    SplittableRandom random = new SplittableRandom(49);
    TreeMap<Long, Long> exact = new TreeMap<>();
    long offset = 0;
    long now = 0;
    while (now < TimeUnit.DAYS.toMillis(1)) {
      now += random.nextInt(50) == 0 ? random.nextInt(200_000) : 100;
      offset += random.nextInt(1, 1_000_000);
      times.add(offset, now);
      exact.put(offset, now);
    }

    for (int i = 0; i < 2000; i++) {
      long at = offset - 1 - (long) Math.pow((double) (offset - 1), random.nextDouble());
      long age = now - exact.tailMap(at, false).firstEntry().getValue();
      assertThat(times.nanosAtLeast(at, now)).as("at %d", at).isBetween(age * 92 / 100, age);
      Map.Entry<Long, Long> before = exact.floorEntry(at);
      if (before != null) {
        assertThat(times.nanosAtMost(at, now))
            .as("at %d", at)
            .isGreaterThanOrEqualTo(now - before.getValue());
      }
    }
    assertThat(times.nanosAtLeast(offset, now + 5000)).isZero();
  }

  @Test
  void theAgeOfAWriteShouldNotIncludeTheIdleTimeBeforeIt() {
    times.add(100, 0);
    times.add(100, 20_000);
    times.add(100, 50_000);
    times.add(200, 60_000);

    assertThat(times.nanosAtLeast(99, 61_000)).isEqualTo(61_000);
    assertThat(times.nanosAtLeast(100, 61_000)).isEqualTo(1_000);
    assertThat(times.nanosAtMost(100, 61_000)).isEqualTo(11_000);
    assertThat(times.nanosAtMost(99, 61_000)).isEqualTo(-1);
  }

  @Test
  void shouldComputeTheMaximumAgeOfAnOffsetFromOutOfOrderTimestamps() {
    SplittableRandom random = new SplittableRandom(62);
    long[] newest = new long[200];
    Arrays.fill(newest, -1);
    for (int i = 0; i < 400; i++) {
      int offset = random.nextInt(newest.length);
      long time = offset * 10L + random.nextInt(300);
      times.add(offset, time);
      for (int at = 0; at < newest.length; at++) {
        newest[at] = at < offset ? newest[at] : Math.max(newest[at], time);
        assertThat(times.nanosAtMost(at, 5000)).isEqualTo(newest[at] < 0 ? -1 : 5000 - newest[at]);
      }
    }
  }
}

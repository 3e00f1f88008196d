package dev.millrace.engine.persistence.pressure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class StreamAgeTest {
  private static final long GRAIN = 10;

  @Test
  void shouldOverestimateTheAgeOfAWriteByAtMostOneSamplingInterval() {
    SplittableRandom random = new SplittableRandom(1);
    StreamAge age = new StreamAge(GRAIN, 1024);
    List<Long> appendedAt = new ArrayList<>();
    long now = 0;
    int reached = 0;
    for (int step = 0; step < 20_000; step++) {
      now += random.nextInt(random.nextInt(20) == 0 ? 500 : 4);
      for (int bytes = random.nextInt(3); bytes > 0; bytes--) {
        appendedAt.add(now);
      }
      age.appended(appendedAt.size(), now);
      if (random.nextInt(30) == 0) {
        reached = random.nextInt(reached, appendedAt.size() + 1);
      }

      long expected = reached == appendedAt.size() ? 0 : now - appendedAt.get(reached);
      assertThat(age.nanosAt(reached, now))
          .as("step " + step)
          .isBetween(expected, expected + GRAIN);
    }
  }

  @Test
  void l7_shouldOverestimateTheAgeOfAWriteIfNoMoreTimestampsCanBeStored() {
    StreamAge age = new StreamAge(GRAIN, 2);
    for (int i = 1; i <= 5; i++) {
      age.appended(i, i * 100L);
    }

    assertThat(age.nanosAt(4, 500)).isEqualTo(300);
    assertThat(age.nanosAt(5, 500)).isZero();
  }

  @Test
  void shouldDiscardOldSamplesWhenTheOffsetGoesBackwards() {
    StreamAge age = new StreamAge(GRAIN, 4);
    age.appended(1000, 0);

    age.appended(10, 100);
    age.appended(20, 200);

    assertThat(age.nanosAt(10, 250)).isEqualTo(50);
  }
}

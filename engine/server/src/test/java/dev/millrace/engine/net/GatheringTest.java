package dev.millrace.engine.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** When an event loop waits for more requests, with the time given from outside. */
class GatheringTest {
  private static final int LOOKS = 10_000;

  private final Gathering gathering = new Gathering();

  /** So many clients ask in turn, each so often; the loop finds as many as this at a look. */
  private long pauseWith(int clients, long periodMicros, int foundAtOnce) {
    long period = TimeUnit.MICROSECONDS.toNanos(periodMicros);
    long now = 0;
    for (int look = 0; look < LOOKS; look++) {
      now += period * foundAtOnce / clients;
      for (int i = 0; i < foundAtOnce; i++) {
        gathering.request(period);
      }
      gathering.looked(now, foundAtOnce);
    }
    return gathering.pauseNanos();
  }

  @Test
  void manyClientsWithoutPipelinesShouldBeWaitedForWithoutSlowingAnyByMoreThanAnEighth() {
    assertThat(pauseWith(50, 480, 2)).isBetween(58_000L, 60_000L);
  }

  @Test
  void nobodyShouldWaitLongerThanAHundredMicroseconds() {
    assertThat(pauseWith(5000, 50_000, 3)).isEqualTo(100_000);
  }

  @Test
  void fewClientsShouldNotBeWaitedForSinceNoneWouldComeMeanwhile() {
    assertThat(pauseWith(1, 35, 1)).isZero();
    assertThat(pauseWith(8, 130, 2)).isZero();
  }

  @Test
  void aRequestShouldNotWaitForALookAtTheOtherSocketsWhereOneComesAtATime() {
    assertThat(gathering.isQuiet()).as("at first").isTrue();
    pauseWith(8, 130, 2);
    assertThat(gathering.isQuiet()).as("eight busy clients").isFalse();
    pauseWith(1, 60, 1);
    assertThat(gathering.isQuiet()).as("one busy client").isTrue();
    pauseWith(50, 480, 2);
    assertThat(gathering.isQuiet()).as("fifty busy clients").isFalse();
  }

  @Test
  void requestsThatAreRareShouldNotWaitForEachOther() {
    assertThat(pauseWith(1000, 1_000_000, 1)).isZero();
  }

  @Test
  void clientsThatSeldomSayAnythingShouldNotHideThoseThatDo() {
    for (int i = 0; i < LOOKS; i++) {
      gathering.request(i % 50 == 0 ? TimeUnit.MINUTES.toNanos(1) : 500_000);
      gathering.looked(i * 10_000L, 1);
    }
    assertThat(gathering.pauseNanos()).isBetween(62_000L, 100_000L);
  }

  @Test
  void itShouldStopWaitingWhenMostClientsHaveLeft() {
    assertThat(pauseWith(50, 480, 2)).isPositive();
    assertThat(pauseWith(2, 60, 1)).isZero();
  }

  @Test
  void requestsThatTakeLongShouldNotCountAsQuietWhileManyWait() {
    pauseWith(50, 5000, 20);
    assertThat(gathering.isQuiet()).isFalse();
  }

  @Test
  void onlyAFewQuickClientsShouldBePolledFor() {
    assertThat(gathering.areFewAndQuick(100_000)).as("at first").isFalse();
    pauseWith(1, 90, 1);
    assertThat(gathering.areFewAndQuick(100_000)).as("one quick client").isTrue();
    assertThat(gathering.areFewAndQuick(0)).as("io-poll-time 0").isFalse();
    pauseWith(8, 130, 2);
    assertThat(gathering.areFewAndQuick(100_000)).as("eight").isTrue();
    pauseWith(50, 480, 2);
    assertThat(gathering.areFewAndQuick(100_000)).as("fifty").isFalse();
    pauseWith(1, 500, 1);
    assertThat(gathering.areFewAndQuick(100_000)).as("one that is far away").isFalse();
  }
}

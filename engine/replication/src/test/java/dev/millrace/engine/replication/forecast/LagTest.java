package dev.millrace.engine.replication.forecast;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.retention.Headroom;
import dev.millrace.engine.replication.absent.Outlook;
import org.junit.jupiter.api.Test;

/**
 * Tests how a master classifies a replica's lag. The maximum allowed lag in these tests is 1,000
 * bytes.
 */
class LagTest {
  private static Lag lag(long bytes, long seconds, double growth) {
    return new Lag(bytes, seconds * 1000, growth, Headroom.within(1000, bytes, ""));
  }

  @Test
  void shouldPredictWhenTheLagLimitIsReachedOnlyIfTheLagIsGrowing() {
    assertThat(lag(200, 5, 10).remainingSeconds()).isEqualTo(80);
    assertThat(lag(200, 5, 0).remainingSeconds()).isEqualTo(Outlook.UNLIMITED);
    assertThat(lag(14, 10, 1.4).remainingSeconds()).as("PINGs alone").isEqualTo(Outlook.UNLIMITED);
    assertThat(lag(200, 1, 10).remainingSeconds()).isEqualTo(Outlook.UNLIMITED);
  }

  @Test
  void warningsShouldEscalateAtHalfTheLagLimit() {
    assertThat(lag(200, 9, 10).stateAfter(Lag.State.KEEPING_UP)).isEqualTo(Lag.State.KEEPING_UP);
    assertThat(lag(200, 10, 10).stateAfter(Lag.State.KEEPING_UP))
        .isEqualTo(Lag.State.FALLING_BEHIND);
    assertThat(lag(501, 20, 10).stateAfter(Lag.State.FALLING_BEHIND)).isEqualTo(Lag.State.AT_RISK);
    assertThat(lag(400, 20, 10).stateAfter(Lag.State.AT_RISK)).isEqualTo(Lag.State.AT_RISK);
    assertThat(lag(10, 1, 0).stateAfter(Lag.State.AT_RISK)).isEqualTo(Lag.State.KEEPING_UP);
  }

  @Test
  void shouldNotWarnWhileAReplicaCatchesUp() {
    assertThat(lag(900, 3600, 0).stateAfter(Lag.State.KEEPING_UP)).isEqualTo(Lag.State.KEEPING_UP);
  }
}

package dev.millrace.engine.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.SystemEnvironment;
import org.junit.jupiter.api.Test;

class ClockTest {
  private long wallMillis = 1000;

  @Test
  void delayingTheClockForKeyExpiryShouldNotAffectTheWallClock() {
    Clock clock =
        new Clock(
            new SystemEnvironment() {
              @Override
              public long currentTimeMillis() {
                return wallMillis;
              }
            });
    clock.keyspaceLag(wall -> wall - 400);
    wallMillis = 5000;
    clock.refresh();
    assertThat(clock.wallMillis()).isEqualTo(5000);
    assertThat(clock.forKeyspace().millis()).isEqualTo(400);
  }
}

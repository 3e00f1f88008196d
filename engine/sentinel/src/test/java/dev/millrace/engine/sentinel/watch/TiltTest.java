package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests TILT mode: after a clock jump, a Sentinel keeps monitoring but temporarily takes no action.
 */
class TiltTest {
  private final FakeWorld world =
      FakeWorld.watching("monitor m 10.0.0.1 6379 1", "down-after-milliseconds m 1000");
  private final FakeServer master = world.server("10.0.0.1", 6379);

  @BeforeEach
  void connect() {
    world.advance(1_000);
    world.events.clear();
  }

  @Test
  void shouldTakeNoActionUntilTiltModeEnds() {
    world.now += 2_500;
    master.stop();
    world.advance(29_000);
    assertThat(world.events).containsExactly("+tilt #tilt mode entered");
    assertThat(world.sentinel.info())
        .containsEntry("sentinel_tilt", "1")
        .containsEntry("sentinel_tilt_since_seconds", "28");
    world.advance(1_500);
    assertThat(world.events).contains("-tilt #tilt mode exited", "+sdown master m 10.0.0.1 6379");
  }

  @Test
  void shouldNotReportAMasterAsDownInTiltMode() {
    master.stop();
    world.advance(3_000);
    String[] request = {"is-master-down-by-addr", "10.0.0.1", "6379", "0", "*"};
    assertThat(String.valueOf(world.call(request))).contains("Number[value=1]");
    world.clockJump = -5_000;
    world.advance(100);
    assertThat(String.valueOf(world.call(request))).doesNotContain("Number[value=1]");
  }

  @Test
  void aClockJumpShouldNotChangeTheDurationsThatOtherSentinelsRead() {
    String tenure = world.field("role-reported-time", "master", "m");
    world.clockJump = 3_600_000;
    assertThat(world.field("role-reported-time", "master", "m")).isEqualTo(tenure);
  }

  @Test
  void shouldResumeAfterALargeBackwardClockJump() {
    world.clockJump = -3_600_000;
    world.advance(31_000);
    world.events.clear();
    master.stop();
    world.advance(3_000);
    assertThat(world.events).contains("+sdown master m 10.0.0.1 6379");
    master.isUp = true;
    world.advance(3_000);
    assertThat(world.events).contains("-sdown master m 10.0.0.1 6379");
  }
}

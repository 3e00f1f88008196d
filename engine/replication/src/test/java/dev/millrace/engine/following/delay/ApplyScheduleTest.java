package dev.millrace.engine.following.delay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.OffsetTime;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.persistence.stream.ArrivalTimes;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests how far a delayed replica may apply the replication stream. In each test, the replica
 * receives 100 bytes per second for ten seconds.
 */
class ApplyScheduleTest {
  private static final long START = 1_700_000_000_000L;
  private static final long END = 1000;
  private static final long ALL_RECEIVED = START + 10_000;

  private final Config config = new Config();
  private final ApplySchedule schedule =
      new ApplySchedule(config.replication, ArrivalTimes.of(List.of(), 0, START), millis -> millis);

  @BeforeEach
  void receive() {
    config.replication.replApplyDelay.value(60);
    for (int second = 1; second <= 10; second++) {
      schedule.arrived(second * 100L, START + second * 1000L);
    }
  }

  private long due(long afterStartMillis) {
    return schedule.dueOffset(END, START + afterStartMillis);
  }

  @Test
  void writesShouldBecomeDueAfterTheDelay() {
    assertThat(due(60_999)).isZero();
    assertThat(due(61_000)).isEqualTo(100);
    assertThat(due(69_999)).isEqualTo(900);
    assertThat(due(70_000)).isEqualTo(END);
  }

  @Test
  void shouldApplyAChangedDelayImmediately() {
    config.replication.replApplyDelay.value(5);
    assertThat(due(10_000)).isEqualTo(500);
    config.replication.replApplyDelay.value(0);
    assertThat(due(10_000)).isEqualTo(END);
  }

  @Test
  void theCatchupCommandShouldSuspendTheReplicaDelayUntilTheResumeCommand() {
    schedule.catchUp();
    assertThat(due(10_000)).isEqualTo(END);
    schedule.resume();
    assertThat(due(10_000)).isLessThanOrEqualTo(0);
  }

  @Test
  void shouldNotApplyBeyondTheStopOffset() {
    schedule.until(250);
    assertThat(due(61_000)).isEqualTo(100);
    assertThat(schedule.isAtLimit(100, END, START + 61_000)).isFalse();
    assertThat(due(80_000)).isEqualTo(250);
    assertThat(schedule.isAtLimit(250, END, START + 80_000)).isTrue();
    schedule.catchUp();
    assertThat(due(80_000)).isEqualTo(250);
    schedule.resume();
    assertThat(schedule.isAtLimit(250, END, START + 80_000)).isFalse();
    assertThat(due(80_000)).isEqualTo(END);
  }

  @Test
  void shouldApplyOnlyWritesReceivedBeforeTheStopTime() {
    assertThat(schedule.untilTime(START + 3_500, 0, ALL_RECEIVED)).isTrue();
    schedule.catchUp();
    assertThat(due(10_000)).isEqualTo(300);
    assertThat(schedule.isAtLimit(299, END, ALL_RECEIVED)).isFalse();
    assertThat(schedule.isAtLimit(300, END, ALL_RECEIVED)).isTrue();
  }

  @Test
  void shouldRejectAStopTimeIfLaterWritesAreAlreadyApplied() {
    assertThat(schedule.untilTime(START + 3_500, 400, ALL_RECEIVED)).isFalse();
    schedule.catchUp();
    assertThat(due(10_000)).as("as if nothing had been said").isEqualTo(END);
  }

  @Test
  void aStopTimeShouldHoldAfterARestartWithAClockThatIsBehind() {
    long now = START - 7_200_000;
    List<OffsetTime> stored =
        List.of(
            new OffsetTime(300, START + 3000),
            new OffsetTime(900, ALL_RECEIVED),
            new OffsetTime(END, now));
    ApplySchedule restarted =
        new ApplySchedule(config.replication, ArrivalTimes.of(stored, END, now), millis -> millis);

    restarted.restore(new ApplyLimit(Long.MAX_VALUE, START + 3500).atStart(stored, 0, now));

    assertThat(restarted.dueOffset(END, now + 100_000)).isEqualTo(300);
  }

  @Test
  void aFutureStopTimeShouldTakeEffectOnlyWhenReached() {
    assertThat(schedule.untilTime(ALL_RECEIVED + 1, 0, ALL_RECEIVED)).isTrue();
    assertThat(schedule.isAtLimit(END, END, ALL_RECEIVED)).isFalse();
    assertThat(schedule.isAtLimit(END, END, ALL_RECEIVED + 1)).isTrue();
  }
}

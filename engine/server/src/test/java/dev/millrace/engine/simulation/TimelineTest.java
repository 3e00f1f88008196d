package dev.millrace.engine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the ordering of events in virtual time. */
class TimelineTest {
  private final Timeline timeline = new Timeline();
  private final List<String> done = new ArrayList<>();

  private void schedule(long millis, String what) {
    timeline.after(millis, () -> done.add(what + " at " + timeline.now()));
  }

  @Test
  void shouldRunEventsByTimeAndThenInSchedulingOrder() {
    schedule(20, "third");
    schedule(10, "first");
    schedule(10, "second");
    timeline.after(10, () -> schedule(0, "what follows"));
    timeline.advance(15);
    assertThat(done).containsExactly("first at 10", "second at 10", "what follows at 10");
    assertThat(timeline.now()).isEqualTo(15);
    timeline.advance(5);
    assertThat(done).endsWith("third at 20");
  }

  @Test
  void shouldStopOnceTheConditionHolds() {
    schedule(10, "this");
    schedule(20, "that");
    assertThat(timeline.advanceUntil(() -> done.size() == 1, 100)).isTrue();
    assertThat(timeline.now()).isEqualTo(10);
    assertThat(timeline.advanceUntil(() -> done.size() == 3, 100)).isFalse();
    assertThat(timeline.now()).isEqualTo(110);
  }

  @Test
  void shouldOrderEventsWithinAMillisecondByTheirNanoseconds() {
    for (long nanos : new long[] {500, 900, 100, 500, 700}) {
      timeline.afterNanos(nanos, () -> done.add(nanos + " at " + timeline.nanos()));
    }
    timeline.afterNanos(500, () -> done.add("scheduled last"));
    timeline.advanceNanos(600);
    assertThat(done).containsExactly("100 at 100", "500 at 500", "500 at 500", "scheduled last");
    assertThat(timeline.nanos()).isEqualTo(600);
    timeline.advance(1);
    assertThat(done).endsWith("700 at 700", "900 at 900");
  }

  @Test
  void shouldKeepSchedulingCorrectlyOverSeveralHours() {
    for (int hour = 1; hour <= 3; hour++) {
      timeline.advance(3_599_000);
      schedule(1000, "bell");
      timeline.advance(1000);
    }
    assertThat(done).containsExactly("bell at 3600000", "bell at 7200000", "bell at 10800000");
  }
}

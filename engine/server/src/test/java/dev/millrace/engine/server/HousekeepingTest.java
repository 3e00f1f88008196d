package dev.millrace.engine.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the scheduling of periodic tasks. */
class HousekeepingTest {
  private static final long START = 1_700_000_000_000L;

  private final List<String> done = new ArrayList<>();
  private final Housekeeping housekeeping =
      new Housekeeping(
          List.of(now -> done.add("a" + (now - START)), now -> done.add("b" + (now - START))),
          List.of(now -> done.add("second" + (now - START))));

  @Test
  void shouldRunPerTickAndPerSecondTasksOnSchedule() {
    for (long millis : new long[] {0, 100, 999, 1000, 1100, 2500, 3400, 3500}) {
      housekeeping.tick(START + millis);
    }
    assertThat(done).startsWith("a0", "b0", "second0", "a100", "b100", "a999");
    assertThat(done).filteredOn(each -> each.startsWith("a")).hasSize(8);
    assertThat(done)
        .filteredOn(each -> each.startsWith("second"))
        .containsExactly("second0", "second1000", "second2500", "second3500");
  }

  @Test
  void shouldRunNoBackgroundWorkWhileStopped() {
    housekeeping.paused(true);
    housekeeping.tick(START);
    assertThat(housekeeping.unlessPaused(now -> true).run(START)).isFalse();
    assertThat(done).isEmpty();
    housekeeping.paused(false);
    housekeeping.tick(START);
    assertThat(housekeeping.unlessPaused(now -> true).run(START)).isTrue();
    assertThat(done).containsExactly("a0", "b0", "second0");
  }
}

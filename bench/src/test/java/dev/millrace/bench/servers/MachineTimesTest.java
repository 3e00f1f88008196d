package dev.millrace.bench.servers;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MachineTimesTest {
  @Test
  void theShareOfStealShouldNotCountGuestTimeTwice() {
    MachineTimes before = MachineTimes.parse("cpu  100 100 100 100 100 100 100 100 0 0");
    MachineTimes after = MachineTimes.parse("cpu  200 105 120 115 104 101 105 150 30 2");

    assertThat(after.stealPercentSince(before)).isEqualTo(25.0);
  }
}

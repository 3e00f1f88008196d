package dev.millrace.engine.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class OccasionalSliceTest {
  private int calls;

  @Test
  void shouldContinueWorkAtOnceButLookForNewWorkOncePerPeriod() {
    Slice slice = new OccasionalSlice(_ -> ++calls < 3);
    assertThat(LongStream.range(0, OccasionalSlice.PERIOD_MILLIS).filter(slice::run))
        .containsExactly(0L, 1L);
    assertThat(calls).isEqualTo(3);
    slice.run(OccasionalSlice.PERIOD_MILLIS);
    assertThat(calls).isEqualTo(4);
    slice.run(0);
    assertThat(calls).as("after the clock was set back").isEqualTo(5);
  }
}

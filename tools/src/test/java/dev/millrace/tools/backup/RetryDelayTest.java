package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RetryDelayTest {
  private final RetryDelay delay = new RetryDelay();

  private int failFullSync() {
    delay.fullSyncBegan();
    return delay.failed();
  }

  @Test
  void failedFullSyncsShouldBackOffUpToAMinuteUntilOneSucceeds() {
    assertThat(IntStream.range(0, 8).map(_ -> failFullSync()))
        .containsExactly(1, 2, 4, 8, 16, 32, 60, 60);
    delay.fullSyncBegan();
    delay.reset();
    assertThat(failFullSync()).isOne();
  }

  @Test
  void otherFailuresShouldNeitherBackOffNorEndTheBackoff() {
    assertThat(new int[] {failFullSync(), failFullSync(), delay.failed(), failFullSync()})
        .containsExactly(1, 2, 1, 4);
  }
}

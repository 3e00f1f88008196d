package dev.millrace.engine.persistence.stream;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which of a replica's times of receipt count as late. */
class LateReceiptsTest {
  private final LateReceipts receipts = new LateReceipts();
  private long nowMillis;

  private boolean round(boolean isConnected, long lagMillis, long lagBytes) {
    nowMillis += 100;
    receipts.update(isConnected, lagMillis, lagBytes, nowMillis);
    return receipts.take();
  }

  @BeforeEach
  void catchUp() {
    round(true, 0, 0);
  }

  @Test
  void aReplicaThatKeepsUpShouldNotBeLate() {
    assertThat(round(true, 1100, 500)).isFalse();
  }

  @Test
  void allThatWasMissedInAShortOutageShouldBeLate() {
    round(false, 500, 0);
    assertThat(round(true, 1500, 900)).isTrue();
    assertThat(round(true, 0, 0)).as("the last missed bytes").isTrue();
    assertThat(round(true, 100, 0)).isFalse();
  }

  @Test
  void whatArrivesAfterTheProcessWasStoppedShouldBeLate() {
    nowMillis += 5000;
    assertThat(round(true, 0, 0)).isTrue();
  }
}

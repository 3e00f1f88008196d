package dev.millrace.engine.replication.forecast;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.core.DataAge;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class WriteSamplerTest {
  private static final long MINUTE = 60_000;
  private static final long HOUR = 60 * MINUTE;

  private final WriteHistory history = new WriteHistory(0);
  private final WriteSampler writes = new WriteSampler(history);

  @BeforeEach
  void load() {
    writes.jumpTo(1000, 0);
  }

  /** The bytes of the busiest two minutes. */
  private long peak() {
    return history.mostBytes(MINUTE);
  }

  @Test
  void aMasterShouldNotSpreadABurstOverTheCalmBeforeIt() {
    writes.sampleMaster(7000, HOUR);

    assertThat(peak()).isEqualTo(6000);
  }

  @Test
  void aFullSyncShouldNotCountAsAWrite() {
    writes.jumpTo(900_000, HOUR);
    writes.sampleReplica(900_050, 0, HOUR + 100);

    assertThat(peak()).isEqualTo(50);
  }

  @Test
  void missedWritesOfUnknownAgeShouldBeSpreadOverTheOutage() {
    writes.sampleReplica(4000, DataAge.UNBOUNDED, HOUR - 1000);
    writes.sampleReplica(7000, 0, HOUR);

    assertThat(peak()).isBetween(200L, 201L);
  }

  @Test
  void aPromotionShouldNotTurnACatchUpIntoABurst() {
    writes.sampleReplica(7000, DataAge.UNBOUNDED, HOUR - 100);
    writes.sampleMaster(7000, HOUR);

    assertThat(peak()).isBetween(200L, 201L);
  }

  @Test
  void aMissedBurstShouldBeDatedByTheAgeOfTheData() {
    writes.sampleReplica(1010, 30 * MINUTE, HOUR);
    writes.sampleReplica(7010, 29 * MINUTE, HOUR);

    assertThat(peak()).isBetween(6000L, 6010L);
    assertThat(history.steps(1)[30]).isEqualTo(6000);
  }

  @Test
  void anOutageFromBeforeTheHistoryShouldCountInFull() {
    writes.sampleReplica(1000, HOUR, 0);
    writes.sampleReplica(7000, 0, 100);

    assertThat(peak()).isBetween(199L, 201L);
  }
}

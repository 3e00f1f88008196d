package dev.millrace.engine.cluster.migration;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RetriesTest {
  private final Retries retries = new Retries(0);

  @Test
  void shouldNotRetryPermanentErrors() {
    assertThat(retries.failure("Connection refused", 0, 0)).isNull();
    assertThat(retries.failure("the source refused: -NOPERM no", 0, 0)).contains("NOPERM");
  }

  @Test
  void shouldRetryOnlyTransientSlotErrors() {
    assertThat(retries.failure("-ERR slot 7 is being migrated with MIGRATE", 1, 0)).isNotNull();
    assertThat(retries.failure("-ERR slot 7 is not owned by this node", 1, 0)).isNull();
  }

  @Test
  void aSlotImportShouldFailAfterTooManyFullSyncs() {
    assertThat(retries.failure("why", Retries.FULL_SYNCS_MAX, 0)).isNull();
    assertThat(retries.failure("why", Retries.FULL_SYNCS_MAX + 1, 0)).endsWith("full syncs: why");
  }

  @Test
  void aSlotImportShouldFailIfItStopsCatchingUpWithTheSource() {
    long limit = Retries.STALLED_MILLIS_MAX;
    retries.recordLag(100, limit);
    retries.recordLag(200, 2 * limit - 1);
    assertThat(retries.failure("behind", 1, 2 * limit - 1)).isNull();
    assertThat(retries.failure("behind", 1, 2 * limit)).startsWith("no progress");
  }
}

package dev.millrace.engine.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.latency.LatencyMonitor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when active expiry runs. */
class ExpirySearchTest {
  private static final int KEYS = 20;

  private final DatasetFixture fixture = new DatasetFixture();
  private final long nowMillis = fixture.dataset.clock.getAsLong();
  private boolean streamHasRoom = true;
  private long keysAtPropagation = KEYS;
  private final ExpirySearch search =
      new ExpirySearch(
          Environment.SYSTEM,
          fixture.dataset.keyspace,
          fixture.clients,
          () -> streamHasRoom,
          new LatencyMonitor(fixture.config.server, fixture.dataset.clock),
          () -> keysAtPropagation = fixture.keys().size());

  @BeforeEach
  void fill() {
    fixture.fill(KEYS, fixture.dataset.clock.wallMillis() - 1);
  }

  @AfterEach
  void closeWithoutLeaks() {
    fixture.close();
  }

  @Test
  void shouldDeleteExpiredKeys() {
    assertAllKeysDeleted();
  }

  @Test
  void shouldNotExpireKeysWhileDisabled() {
    search.enabled(false);
    assertNoKeyDeleted();
    search.enabled(true);
    assertAllKeysDeleted();
  }

  @Test
  void shouldNotExpireKeysWhileClientsArePaused() {
    fixture.clients.pauses().pause(nowMillis + 1, true, nowMillis);
    assertNoKeyDeleted();
    fixture.clients.pauses().unpause();
    assertAllKeysDeleted();
  }

  @Test
  void l7_shouldNotExpireKeysWhileTheReplicationStreamIsFull() {
    streamHasRoom = false;
    assertNoKeyDeleted();
    streamHasRoom = true;
    assertAllKeysDeleted();
  }

  @Test
  void l4_anActiveExpiryCycleShouldPropagateItsDeletionsBeforeItReturns() {
    search.tick(nowMillis);
    assertThat(keysAtPropagation).isZero();
  }

  private void assertAllKeysDeleted() {
    search.tick(nowMillis);
    assertThat(fixture.keys().size()).isZero();
  }

  private void assertNoKeyDeleted() {
    search.tick(nowMillis);
    assertThat(search.run(nowMillis)).isFalse();
    assertThat(fixture.keys().size()).isEqualTo(KEYS);
  }
}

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
          fixture.dataset.keyspace.expiryTurns(),
          fixture.clients,
          () -> streamHasRoom,
          () -> 0,
          new LatencyMonitor(fixture.config.server, fixture.dataset.clock),
          () -> keysAtPropagation = fixture.keys().size());

  @BeforeEach
  void fill() {
    fixture.fill(KEYS, nowMillis - 1);
  }

  @AfterEach
  void closeWithoutLeaks() {
    fixture.close();
  }

  @Test
  void shouldDeleteWhatHasExpired() {
    assertThatAllGo();
  }

  @Test
  void shouldLeaveThemWhileItIsSwitchedOff() {
    search.wanted(false);
    assertThatAllStay();
    search.wanted(true);
    assertThatAllGo();
  }

  @Test
  void shouldLeaveThemWhileClientsArePaused() {
    fixture.clients.pauses().pause(nowMillis + 1, true, nowMillis);
    assertThatAllStay();
    fixture.clients.pauses().unpause();
    assertThatAllGo();
  }

  @Test
  void l7_theyStayWhileTheStreamHasNoRoomForTheirDeletion() {
    streamHasRoom = false;
    assertThatAllStay();
    streamHasRoom = true;
    assertThatAllGo();
  }

  @Test
  void l4_deletionsShouldBeInTheStreamBeforeOtherWorkOfTheSameTickCutsASnapshot() {
    search.tick(nowMillis);
    assertThat(keysAtPropagation).isZero();
  }

  private void assertThatAllGo() {
    search.tick(nowMillis);
    assertThat(fixture.keys().size()).isZero();
  }

  private void assertThatAllStay() {
    search.tick(nowMillis);
    assertThat(search.run(nowMillis)).isFalse();
    assertThat(fixture.keys().size()).isEqualTo(KEYS);
  }
}

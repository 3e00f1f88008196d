package dev.millrace.engine.net;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests when threads busy-poll between requests. Uses a fake clock. */
class PollingTest {
  private static final long MICROS = 1000;
  private static final long LIMIT = 100 * MICROS;
  private static final int REQUESTS = 100_000;

  // The clock overflows during the test, as System.nanoTime may.
  private long now = Long.MAX_VALUE - 1_000_000 * MICROS;
  private final Polling polling = new Polling(now);

  /**
   * Advances the fake clock. While the event loop is busy-polling, the clock moves in steps of 5
   * µs.
   */
  private void advanceClock(long micros) {
    long end = now + micros * MICROS;
    while (now - end < 0 && polling.shouldContinue(now)) {
      now += 5 * MICROS;
    }
    now = end;
  }

  /**
   * Simulates one request, its reply, and the pause before the client's next request. Returns
   * whether the event loop busy-polled.
   */
  private boolean request(long replyMicrosIfPolled, long thinkMicros) {
    boolean polled = polling.begin(now, now + LIMIT);
    advanceClock(polled ? replyMicrosIfPolled : 40);
    polling.replied(now);
    advanceClock(thinkMicros);
    return polled;
  }

  private long countPolledRequests(long replyMicrosIfPolled, long thinkMicros) {
    long polled = 0;
    for (int i = 0; i < REQUESTS; i++) {
      polled += request(replyMicrosIfPolled, thinkMicros) ? 1 : 0;
    }
    return polled;
  }

  @Test
  void shouldAlwaysPollForAFastClient() {
    assertThat(countPolledRequests(10, 30)).isEqualTo(REQUESTS);
  }

  @Test
  void sendingAReplyShouldNotProlongBusyPolling() {
    assertThat(polling.shouldContinue(now)).as("before any request").isFalse();
    assertThat(polling.begin(now, now + LIMIT)).isTrue();
    polling.replied(now + LIMIT - 2);
    assertThat(polling.shouldContinue(now + LIMIT - 1)).isTrue();
    polling.replied(now + LIMIT);
    assertThat(polling.shouldContinue(now + LIMIT)).isFalse();
  }

  @Test
  void pollingShouldWasteLittleTimeOnASlowClient() {
    long start = now;
    long polled = countPolledRequests(10, 150);
    assertThat(polled * LIMIT).isBetween(LIMIT, (now - start) / 30);
  }

  @Test
  void pollingShouldWasteLittleTimeUnderCpuContention() {
    long start = now;
    long polled = countPolledRequests(3000, 30);
    assertThat(polled * 3000 * MICROS).isBetween(LIMIT, (now - start) / 30);
  }

  @Test
  void oneSlowCommandOrLongPauseShouldNotDisablePolling() {
    assertThat(request(2000, 30)).isTrue();
    assertThat(request(10, 60_000_000)).isTrue();
    assertThat(request(10, 30)).isTrue();
  }

  @Test
  void pollingShouldResumeWithinHalfASecondAfterContentionEnds() {
    assertThat(countPolledRequests(50_000, 30)).isLessThan(REQUESTS / 1000);
    advanceClock(500_000);
    assertThat(countPolledRequests(10, 30)).isEqualTo(REQUESTS);
  }
}

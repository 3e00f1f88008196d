package dev.millrace.engine.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests which request patterns make an event loop busy-poll. Uses a fake clock. */
class RequestRateTest {
  private static final int POLLS = 10_000;
  private static final long POLL_NANOS = 100_000;

  private final RequestRate rate = new RequestRate();
  private long now;

  /**
   * Simulates clients that each send one request per period. Each event loop iteration receives
   * {@code requestsPerPoll} requests. Returns whether the event loop should busy-poll.
   */
  private boolean busyPolls(int clients, long periodMicros, int requestsPerPoll) {
    long period = TimeUnit.MICROSECONDS.toNanos(periodMicros);
    for (int poll = 0; poll < POLLS; poll++) {
      now += period * requestsPerPoll / clients;
      for (int i = 0; i < requestsPerPoll; i++) {
        rate.request(period);
      }
      rate.polled(now, requestsPerPoll);
    }
    return rate.isWorthPolling(POLL_NANOS);
  }

  @Test
  void shouldBusyPollOnlyWhenClientsAreFewAndFast() {
    assertThat(rate.isWorthPolling(POLL_NANOS)).as("at first").isFalse();
    assertThat(busyPolls(1, 90, 1)).as("one quick client").isTrue();
    assertThat(rate.isWorthPolling(0)).as("io-poll-time 0").isFalse();
    assertThat(busyPolls(2, 60, 1)).as("two").isTrue();
    assertThat(busyPolls(50, 480, 2)).as("fifty").isFalse();
    assertThat(busyPolls(1, 500, 1)).as("one that is far away").isFalse();
  }
}

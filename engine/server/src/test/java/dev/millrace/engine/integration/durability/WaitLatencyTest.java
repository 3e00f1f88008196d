package dev.millrace.engine.integration.durability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Under heavy write load, the master batches the data that it sends to replicas. Checks that this
 * batching does not delay WAIT.
 */
@Timeout(120)
@Tag("server")
@Tag("long")
class WaitLatencyTest {
  private static final int WAITS = 400;

  /**
   * The extra WAIT latency that the test tolerates under heavy writes. It is half of the master's
   * batching delay, so the test fails if WAIT suffers that delay.
   */
  private static final long DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /** Time for the server to notice the write rate, which it samples every 100 ms. */
  private static final long RAMP_UP_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

  @Test
  void waitShouldNotBeSlowerUnderHeavyWrites() {
    try (InProcessServer master = InProcessServer.start();
        RealRedis replica = Followers.stock(master.port())) {
      Followers.awaitEqual(master, replica);
      RespClient client = master.client();
      // Retry, to tolerate temporary slowness of the machine.
      await()
          .atMost(Followers.TIMEOUT)
          .untilAsserted(() ->
              assertThat(medianNanos(client, "v".repeat(10_000)))
                  .isLessThan(medianNanos(client, "v") + DELAY_NANOS));
    }
  }

  private static long medianNanos(RespClient client, String value) {
    long start = System.nanoTime();
    while (System.nanoTime() - start < RAMP_UP_NANOS) {
      setAndWait(client, value);
    }
    long[] nanos = new long[WAITS];
    for (int i = 0; i < WAITS; i++) {
      nanos[i] = setAndWait(client, value);
    }
    Arrays.sort(nanos);
    return nanos[WAITS / 2];
  }

  private static long setAndWait(RespClient client, String value) {
    long start = System.nanoTime();
    client.text("SET", "k", value);
    assertThat(client.call("WAIT", "1", "0")).isEqualTo(1L);
    return System.nanoTime() - start;
  }
}

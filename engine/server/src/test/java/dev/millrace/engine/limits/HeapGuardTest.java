package dev.millrace.engine.limits;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.net.ProcessMemory;
import dev.millrace.engine.pipeline.Gatekeeper.Context;
import org.junit.jupiter.api.Test;

/** Tests the guard that prevents client state from exhausting the Java heap. */
class HeapGuardTest {
  private static final long MAX = 1000;

  private long liveBytes;
  private long garbage;
  private int collections;
  private long nowMillis;

  private final HeapGuard guard =
      new HeapGuard(
          new ProcessMemory() {
            @Override
            public long heapMaxBytes() {
              return MAX;
            }

            @Override
            public long heapUsedBytes() {
              return liveBytes + garbage;
            }

            @Override
            public long garbageBytesMax() {
              return 100;
            }

            @Override
            public void collectGarbage() {
              garbage = 0;
              collections++;
            }
          });

  @Test
  void shouldCollectGarbageBeforeRejectingCommandsOrClients() {
    garbage = 900;
    guard.tick(nowMillis);
    assertThat(collections).isOne();
    assertThat(refuses("subscribe")).isFalse();
    assertThat(guard.admitsClients()).isTrue();
  }

  @Test
  void shouldRejectFirstCommandsAndThenNewClientsAsTheHeapFills() {
    liveBytes = 810;
    guard.tick(nowMillis);
    assertThat(refuses("subscribe")).isTrue();
    assertThat(refuses("unsubscribe")).isFalse();
    assertThat(refuses("get")).isFalse();
    assertThat(guard.refusal(command("get"), Context.TO_QUEUE)).startsWith("OOM ");
    assertThat(guard.admitsClients()).isTrue();
    liveBytes = 860;
    nowMillis += 10_000;
    guard.tick(nowMillis);
    assertThat(guard.admitsClients()).isFalse();
  }

  @Test
  void shouldRateLimitGarbageCollections() {
    liveBytes = 900;
    guard.tick(nowMillis);
    liveBytes = 100;
    for (int i = 0; i < 99; i++) {
      nowMillis += 100;
      guard.tick(nowMillis);
    }
    assertThat(collections).isOne();
    nowMillis += 100;
    guard.tick(nowMillis);
    assertThat(refuses("subscribe")).isFalse();
    assertThat(guard.admitsClients()).isTrue();
  }

  @Test
  void shouldCollectLongBeforeGarbageFillsTheHeapButNotForLiveDataAlone() {
    liveBytes = 150;
    guard.tick(nowMillis);
    garbage = 149;
    guard.tick(nowMillis);
    assertThat(collections).isOne();
    garbage = 150;
    guard.tick(nowMillis);
    assertThat(garbage).isZero();
  }

  private boolean refuses(String name) {
    return guard.refusal(command(name), Context.TO_RUN) != null;
  }

  private static Command command(String name) {
    return Command.named(name).arity(1).handledBy(call -> {}).build();
  }
}

package dev.millrace.backlog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.backlog.Doorbell.Mechanism;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(120)
class DoorbellTest {
  private static long never() {
    return System.nanoTime() + TimeUnit.HOURS.toNanos(1);
  }

  @ParameterizedTest
  @EnumSource(Mechanism.class)
  void shouldNeverLoseAWakeUpBetweenTwoThreads(Mechanism mechanism) {
    Doorbell[] bells = {
      new Doorbell(Environment.SYSTEM, mechanism), new Doorbell(Environment.SYSTEM, mechanism)
    };
    AtomicInteger turn = new AtomicInteger();
    int turns = 4000;
    CompletableFuture<Void> other =
        CompletableFuture.runAsync(
            () -> takeTurns(1, turns, turn, bells), Thread.ofPlatform()::start);

    takeTurns(0, turns, turn, bells);
    other.join();

    assertThat(turn).hasValue(turns);
  }

  private static void takeTurns(int side, int turns, AtomicInteger turn, Doorbell[] bells) {
    for (int next = side; next < turns; next += 2) {
      int own = next;
      bells[side].await(() -> turn.get() == own, never());
      turn.setRelease(own + 1);
      bells[1 - side].ring();
    }
  }

  @ParameterizedTest
  @EnumSource(Mechanism.class)
  void shouldGoBackToSleepAfterAWakeUpWithoutWork(Mechanism mechanism) throws InterruptedException {
    Doorbell bell = new Doorbell(Environment.SYSTEM, mechanism);
    AtomicBoolean work = new AtomicBoolean();
    Thread sleeper = Thread.ofPlatform().start(() -> bell.await(work::get, never()));
    await().until(bell::isAsleep);

    bell.ring();
    await().until(bell::isAsleep);
    work.set(true);
    bell.ring();
    sleeper.join();

    assertThat(bell.isAsleep()).isFalse();
  }

  @ParameterizedTest
  @EnumSource(Mechanism.class)
  void theWaitShouldEndAtItsDeadlineWithoutSpinning(Mechanism mechanism) {
    AtomicInteger checks = new AtomicInteger();
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(20);

    new Doorbell(Environment.SYSTEM, mechanism).await(() -> checks.incrementAndGet() < 0, deadline);

    assertThat(System.nanoTime() - deadline).isNotNegative();
    assertThat(checks).hasValueLessThan(20);
  }
}

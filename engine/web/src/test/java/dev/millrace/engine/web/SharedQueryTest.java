package dev.millrace.engine.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SharedQueryTest {
  private final Queue<Runnable> executor = new ArrayDeque<>();
  private final AtomicInteger runs = new AtomicInteger();

  @Test
  void onlyConcurrentCallersShouldShareAQueryResult() {
    var query = new SharedQuery<>(executor::add, runs::incrementAndGet, Duration.ofHours(1));
    CompletableFuture<Integer> first = query.get();
    CompletableFuture<Integer> second = query.get();
    executor.remove().run();
    CompletableFuture<Integer> later = query.get();
    executor.remove().run();

    assertThat(first).isCompletedWithValue(1);
    assertThat(second).isCompletedWithValue(1);
    assertThat(later).isCompletedWithValue(2);
  }

  @Test
  void l7_shouldQueueOnlyOneTaskOnABlockedExecutor() {
    var query = new SharedQuery<>(executor::add, runs::incrementAndGet, Duration.ZERO);
    for (int i = 0; i < 10; i++) {
      assertThatThrownBy(() -> query.get().join()).hasCauseInstanceOf(TimeoutException.class);
    }

    assertThat(executor).hasSize(1);
  }
}

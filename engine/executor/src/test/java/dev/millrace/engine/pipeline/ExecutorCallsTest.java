package dev.millrace.engine.pipeline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class ExecutorCallsTest {
  private final RuntimeException failure = new IllegalArgumentException("failed");
  private final List<RuntimeException> thrownOnExecutor = new ArrayList<>();
  private final ExecutorCalls calls = new ExecutorCalls(this::execute);

  private void execute(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException e) {
      thrownOnExecutor.add(e);
    }
  }

  private String fail() {
    throw failure;
  }

  @Test
  void shouldReturnTheResultOfTheWork() throws Exception {
    assertThat(calls.call(() -> "called")).isEqualTo("called");
    assertThat(calls.query(() -> "asked")).isEqualTo("asked");
    assertThat(calls.query(() -> "in time", Duration.ZERO)).isEqualTo("in time");
  }

  @Test
  void anExceptionInCallShouldReachBothTheCallerAndTheExecutor() {
    assertThatThrownBy(() -> calls.call(this::fail))
        .isInstanceOf(IllegalStateException.class)
        .hasCause(failure);
    assertThat(thrownOnExecutor).containsExactly(failure);
  }

  @Test
  void aFailedQueryShouldThrowInTheCallerButNotInTheExecutor() {
    assertThatThrownBy(() -> calls.query(this::fail)).isSameAs(failure);
    assertThatThrownBy(() -> calls.query(this::fail, Duration.ZERO))
        .isInstanceOf(ExecutionException.class)
        .hasCause(failure);
    assertThat(thrownOnExecutor).isEmpty();
  }

  @Test
  void shouldTimeOutWhileTheExecutorIsBusy() {
    ExecutorCalls busy = new ExecutorCalls(task -> {});
    assertThatThrownBy(() -> busy.query(() -> "never", Duration.ofMillis(1)))
        .isInstanceOf(TimeoutException.class);
  }
}

package dev.millrace.engine.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.Environment;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RequestRingTest {
  private final RequestRing ring = new RequestRing(Environment.SYSTEM, 8);
  private final List<String> ran = new ArrayList<>();

  @Test
  void shouldDeferNestedTasksToTheNextLoopIteration() {
    ring.submit(() -> {
      ran.add("first piece");
      ring.submit(() -> ran.add("second piece"));
    });
    ring.submit(() -> ran.add("another task"));

    ring.runControl();
    assertThat(ran).containsExactly("first piece", "another task");

    ring.runControl();
    assertThat(ran).endsWith("second piece");
  }
}

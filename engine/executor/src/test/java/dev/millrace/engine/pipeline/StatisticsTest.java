package dev.millrace.engine.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class StatisticsTest {
  /**
   * The server counts error replies by error code. As in Redis, the code is the first word of the
   * message. If that word is too long, or is the only word, the reply counts as ERR.
   *
   * <p>The length is limited because scripts can return any error text, and the server keeps every
   * distinct code on the heap.
   */
  @Test
  void shouldCountMalformedErrorCodesAsErr() {
    Statistics statistics = new Statistics();
    statistics.errorReplied("A".repeat(30) + " x");
    statistics.errorReplied("B".repeat(31) + " x");
    statistics.errorReplied("WORD");
    assertThat(statistics.errorsByCode())
        .containsOnlyKeys("A".repeat(30), "ERR")
        .containsEntry("ERR", 2L);
  }
}

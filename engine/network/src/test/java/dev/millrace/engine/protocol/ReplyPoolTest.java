package dev.millrace.engine.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReplyPoolTest {
  @ParameterizedTest
  @ValueSource(ints = {ReplyPool.SMALL_BYTES, ReplyPool.MEDIUM_BYTES, ReplyPool.LARGE_BYTES})
  void l7_aReturnedBufferShouldServeTheNextReplyOfItsSize(int capacity) {
    try (ReplyPool pool = new ReplyPool()) {
      for (int bytes : new int[] {capacity - 1, capacity, capacity - 1}) {
        ReplyBuffer buffer = pool.take(bytes);
        assertThat(buffer.capacity()).isEqualTo(capacity);
        buffer.discardChain();
      }
      assertThat(pool.mapped()).isOne();
    }
  }
}

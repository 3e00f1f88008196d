package dev.millrace.engine.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the lifetime of memory that is queued for a socket. */
class ReplyBufferTest {
  @Test
  void l3_aQueuedDirectBufferShouldSurviveGarbageCollection() {
    List<ReplyBuffer> queue = new ArrayList<>();
    WeakReference<ByteBuffer> bytes = enqueue(queue);

    System.gc();

    assertThat(bytes.refersTo(null)).as("freed before it was sent").isFalse();
    queue.forEach(ReplyBuffer::discardChain);
  }

  private static WeakReference<ByteBuffer> enqueue(List<ReplyBuffer> queue) {
    ByteBuffer bytes = ByteBuffer.allocateDirect(64);
    queue.add(ReplyBuffer.of(bytes, () -> {}));
    return new WeakReference<>(bytes);
  }
}

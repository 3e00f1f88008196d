package dev.millrace.engine.following.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.Objects;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the fixed pool of buffers in which a replica receives the replication stream. */
@Timeout(30)
class ChunkPoolTest {
  private final ChunkPool pool = new ChunkPool();

  @Test
  void l7_aReaderShouldBlockUntilABufferIsReleased() throws Exception {
    byte[] first = Objects.requireNonNull(pool.take());
    FutureTask<byte[]> next = exhaust(ChunkPool.CHUNKS_MAX - 1);

    pool.release(first);

    assertThat(next.get()).isSameAs(first);
  }

  @Test
  void closeShouldUnblockCurrentAndFutureReaders() throws Exception {
    FutureTask<byte[]> next = exhaust(ChunkPool.CHUNKS_MAX);
    pool.close();
    assertThat(next.get()).isNull();
    assertThat(pool.take()).isNull();
  }

  /** Takes the remaining buffers, then starts a thread that blocks waiting for one more. */
  private FutureTask<byte[]> exhaust(int remaining) throws InterruptedException {
    for (int i = 0; i < remaining; i++) {
      assertThat(pool.take()).isNotNull();
    }
    FutureTask<byte[]> next = new FutureTask<>(pool::take);
    Thread reader = Thread.ofPlatform().daemon().start(next);
    await().until(() -> reader.getState() == Thread.State.WAITING);
    return next;
  }
}

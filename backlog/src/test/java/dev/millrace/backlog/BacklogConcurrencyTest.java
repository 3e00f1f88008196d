package dev.millrace.backlog;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs one writer and several readers concurrently, and verifies every byte read. */
@Timeout(60)
class BacklogConcurrencyTest {
  private static final int BLOCK = 4096;
  private static final long TOTAL = 3_000_000;

  /** The expected content of the whole stream. */
  private static final byte[] STREAM = stream();

  /** The first failure in any thread. Once it is set, the other threads stop. */
  private final AtomicReference<Throwable> failure = new AtomicReference<>();

  private final long seed = Long.getLong("millrace.seed", 1);
  private final SplittableRandom random = new SplittableRandom(seed);

  @Test
  void shouldGiveEveryReaderTheSameBytesWhileTrimming() throws Exception {
    long mapped = BlockMemory.mappedBytes();
    AtomicLong slicesReleased = new AtomicLong();
    BlockingQueue<BlockSlice> handedOff = new ArrayBlockingQueue<>(16);
    Backlog backlog = new Backlog(0, 4 * BLOCK, BLOCK, 16 * BLOCK);
    Hold hold = backlog.hold(0);
    BacklogReader journal = requireNonNull(backlog.openReader(0));
    BacklogReader feeder = requireNonNull(backlog.openReader(0));
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      List<Future<Long>> ends = new ArrayList<>();
      SplittableRandom writing = random.split();
      ends.add(submit(threads, () -> write(backlog, writing)));
      SplittableRandom journaling = random.split();
      ends.add(submit(threads, () -> follow(backlog, journal, hold, journaling)));
      SplittableRandom feeding = random.split();
      ends.add(submit(threads, () -> feed(backlog, feeder, handedOff, feeding)));
      ends.add(submit(threads, () -> compareAndRelease(handedOff, slicesReleased)));
      SplittableRandom jumping = random.split();
      ends.add(submit(threads, () -> reopen(backlog, jumping)));
      for (Future<Long> end : ends) {
        assertThat(end.get()).as("seed %d, failure %s", seed, failure).isEqualTo(TOTAL);
      }
    }
    assertThat(slicesReleased.get()).isPositive();
    hold.close();
    journal.close();
    feeder.close();
    backlog.close();
    assertThat(BlockMemory.mappedBytes()).as("seed %d: leaked", seed).isEqualTo(mapped);
  }

  private Future<Long> submit(ExecutorService threads, Callable<Long> task) {
    return threads.submit(() -> {
      try {
        return task.call();
      } catch (Throwable thrown) {
        failure.compareAndSet(null, thrown);
        throw new IllegalStateException("seed " + seed, failure.get());
      }
    });
  }

  /** Yields in a wait loop. Throws if another thread has failed or the test has timed out. */
  @SuppressWarnings("ThreadPriorityCheck") // yield() helps on a machine with few cores
  private void pause() {
    if (failure.get() != null || Thread.currentThread().isInterrupted()) {
      throw new IllegalStateException("ended, since another thread failed or time is up");
    }
    Thread.yield();
  }

  /**
   * Appends the whole stream. Before each append, waits until the backlog has room, so that it
   * stays within its size limit.
   */
  private long write(Backlog backlog, SplittableRandom random) {
    while (backlog.appendedOffset() < TOTAL) {
      long at = backlog.appendedOffset();
      int bytes = (int) Math.min(1 + random.nextInt(3000), TOTAL - at);
      if (!backlog.hasRoom(bytes)) {
        pause();
        continue;
      }
      backlog.append(STREAM, (int) at, bytes);
      if (random.nextInt(4) != 0) {
        backlog.publish();
      }
      // Reader threads can block trimming at any moment. So allow the backlog to exceed its size
      // limit by one append (3000 bytes).
      assertThat(backlog.held().lengthBytes()).isLessThanOrEqualTo(backlog.limitBytes() + 3000);
      if (!backlog.hasRoom(3000)) {
        backlog.publish();
      }
    }
    backlog.publish();
    return backlog.appendedOffset();
  }

  /**
   * Reads like the AOF writer: a {@link Hold} follows the reader and keeps unread bytes from being
   * trimmed.
   */
  private long follow(Backlog backlog, BacklogReader reader, Hold hold, SplittableRandom random) {
    while (reader.offset() < TOTAL) {
      try (BlockSlice slice = reader.next(1 + random.nextInt(6000))) {
        if (slice == null) {
          assertThat(reader.fellBehind()).as("held from %d", hold.offset()).isFalse();
          pause();
        } else {
          compare(slice);
        }
      }
      hold.advance(reader.offset());
    }
    assertThat(backlog.publishedOffset()).isEqualTo(TOTAL);
    return reader.offset();
  }

  /**
   * Reads the backlog the way a master does when it feeds a replica. Each {@link BlockSlice} is
   * passed to another thread, which releases it. If the reader falls behind, it skips the bytes
   * that were trimmed.
   */
  private long feed(
      Backlog backlog,
      BacklogReader first,
      BlockingQueue<BlockSlice> handedOff,
      SplittableRandom random) {
    BacklogReader reader = first;
    while (reader.offset() < TOTAL) {
      BlockSlice slice = reader.next(1 + random.nextInt(6000));
      if (slice != null) {
        while (!handedOff.offer(slice)) {
          pause();
        }
      } else if (reader.fellBehind()) {
        reader.close();
        BacklogReader again = null;
        while (again == null) {
          pause();
          again = backlog.openReader(backlog.held().start());
        }
        reader = again;
      } else {
        pause();
      }
    }
    reader.close();
    return reader.offset();
  }

  private long compareAndRelease(BlockingQueue<BlockSlice> slices, AtomicLong count) {
    long end = 0;
    while (end < TOTAL) {
      BlockSlice slice = slices.poll();
      if (slice == null) {
        pause();
        continue;
      }
      assertThat(slice.offset()).isGreaterThanOrEqualTo(end);
      compare(slice);
      end = slice.endOffset();
      slice.release();
      count.incrementAndGet();
    }
    return end;
  }

  /** Repeatedly opens readers near the start of the backlog, to race with trimming. */
  private long reopen(Backlog backlog, SplittableRandom random) {
    while (backlog.publishedOffset() < TOTAL) {
      pause();
      OffsetRange held = backlog.held();
      long offset = held.start() + random.nextLong(1 + Math.min(200, held.lengthBytes()));
      try (BacklogReader reader = backlog.openReader(offset)) {
        for (int i = 0; reader != null && i < 4; i++) {
          try (BlockSlice slice = reader.next(1 + random.nextInt(200))) {
            if (slice != null) {
              compare(slice);
            }
          }
        }
      }
      try (Hold hold = backlog.tryHold(offset)) {
        if (hold != null) {
          assertThat(backlog.held().start()).isLessThanOrEqualTo(offset);
          requireNonNull(backlog.openReader(offset), "held, hence there").close();
        }
      }
    }
    return backlog.publishedOffset();
  }

  private static void compare(BlockSlice slice) {
    ByteBuffer expected = ByteBuffer.wrap(STREAM, (int) slice.offset(), slice.lengthBytes());
    if (slice.buffer().mismatch(expected.slice()) != -1) {
      throw new AssertionError("other bytes at " + slice.offset());
    }
  }

  private static byte[] stream() {
    byte[] bytes = new byte[(int) TOTAL];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = BacklogTest.pattern(i);
    }
    return bytes;
  }

  @Test
  void shouldUnmapEachBlockOnceOnConcurrentClose() throws Exception {
    long mapped = BlockMemory.mappedBytes();
    try (ExecutorService threads = Executors.newFixedThreadPool(2)) {
      for (int round = 0; round < 300; round++) {
        Backlog backlog = new Backlog(0, 4 * BLOCK, BLOCK, 16 * BLOCK);
        BacklogTest.fill(backlog, 3 * BLOCK);
        backlog.publish();
        BacklogReader reader = requireNonNull(backlog.openReader(100));
        BlockSlice slice = requireNonNull(reader.next(10));
        Callable<Void> release =
            () -> {
              reader.close();
              slice.release();
              return null;
            };
        Future<Void> released = threads.submit(release);
        backlog.close();
        released.get(10, TimeUnit.SECONDS);
        assertThat(BlockMemory.mappedBytes()).isEqualTo(mapped);
      }
    }
  }
}

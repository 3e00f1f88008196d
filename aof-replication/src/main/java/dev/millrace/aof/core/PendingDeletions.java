package dev.millrace.aof.core;

import dev.millrace.aof.files.DiskStep;
import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The files that retention has taken out of the AOF, but not deleted yet: one segment, or a few
 * bases. A deletion is slow, so it runs without the AOF's lock, which a sync cycle needs.
 *
 * <p>Threads: any except the executor. {@link #runExclusively} is called before the AOF's lock is
 * taken, never under it.
 */
final class PendingDeletions {
  private record Deletion(long bytes, DiskStep step) {}

  private final Queue<Deletion> queue = new ConcurrentLinkedQueue<>();
  private final AtomicLong addedBytes = new AtomicLong();

  // Fair, so that a long pass lets other threads in after each file.
  private final ReentrantLock turn = new ReentrantLock(true);

  // Guarded by turn.
  private long deletedBytes;

  void add(long bytes, DiskStep deletion) {
    queue.add(new Deletion(bytes, deletion));
    addedBytes.addAndGet(bytes);
  }

  /** The size of all files that were ever added, whether or not they are deleted yet. */
  long addedBytes() {
    return addedBytes.get();
  }

  /** Waits for a running deletion, and lets no other thread begin one during the step. */
  void runExclusively(DiskStep step) throws IOException {
    turn.lock();
    try {
      step.run();
    } finally {
      turn.unlock();
    }
  }

  /** The part of {@link #addedBytes} that is no longer pending. Only in {@link #runExclusively}. */
  long deletedBytes() {
    return deletedBytes;
  }

  /** Deletes the files in the order in which they were added. Only in {@link #runExclusively}. */
  void finish() throws IOException {
    for (Deletion next = queue.poll(); next != null; next = queue.poll()) {
      deletedBytes += next.bytes();
      next.step().run();
    }
  }
}

package dev.millrace.tools.backup.target;

import dev.millrace.tools.bucket.FatalBackupException;
import dev.millrace.tools.bucket.Transfers.Task;
import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The queue of pending writes to a bucket. The writes run one at a time and in order. A failed
 * write stays at the head of the queue, so the backup never skips a part of the stream.
 *
 * <p>Threads: one producer thread adds writes. Both that thread and the uploader thread may run
 * them.
 */
final class UploadQueue {
  /**
   * Every queued write counts as at least this many bytes. The queue's byte limit therefore also
   * limits the number of pending writes and open files.
   */
  private static final long ENTRY_BYTES_MIN = 1 << 20;

  /** Background work that runs only when the queue is empty. */
  @FunctionalInterface
  interface IdleTask {
    /** Returns false if there was nothing to do. */
    boolean step() throws IOException;
  }

  private record Entry(Task task, long bytes) {}

  private final Queue<Entry> entries = new ConcurrentLinkedQueue<>();
  private final AtomicLong bytes = new AtomicLong();
  private final ReentrantLock running = new ReentrantLock(true);
  private volatile @Nullable FatalBackupException fatal;

  /**
   * Queues a write to the bucket.
   *
   * @param heldBytes how much local data the write holds while it waits. This counts toward the
   *     queue's size
   */
  void add(Task task, long heldBytes) {
    Entry entry = new Entry(task, Math.max(heldBytes, ENTRY_BYTES_MIN));
    bytes.addAndGet(entry.bytes);
    entries.add(entry);
  }

  boolean isEmpty() {
    return entries.isEmpty();
  }

  /**
   * Runs queued writes on the calling thread until the queue holds at most {@code bytesMax} bytes.
   * Throws if a write fails.
   */
  void shrinkTo(long bytesMax) throws IOException {
    while (bytes.get() > bytesMax) {
      step(() -> false);
    }
  }

  /**
   * Runs the oldest pending write. If the queue is empty, runs one step of the given background
   * work instead. Returns false if there was nothing to do.
   */
  boolean step(IdleTask idleTask) throws IOException {
    running.lock();
    try {
      requireUsable();
      Entry first = entries.peek();
      if (first == null) {
        return idleTask.step();
      }
      first.task.run();
      entries.remove();
      bytes.addAndGet(-first.bytes);
      return true;
    } catch (FatalBackupException e) {
      fatal = e;
      throw e;
    } catch (RuntimeException | Error e) {
      FatalBackupException failure = new FatalBackupException("an upload failed: " + e);
      failure.initCause(e);
      fatal = failure;
      throw failure;
    } finally {
      running.unlock();
    }
  }

  /** Throws if no write will ever succeed. */
  void requireUsable() throws FatalBackupException {
    FatalBackupException failure = fatal;
    if (failure != null) {
      throw new FatalBackupException(String.valueOf(failure.getMessage()));
    }
  }
}

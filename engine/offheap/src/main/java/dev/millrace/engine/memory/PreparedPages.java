package dev.millrace.engine.memory;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.SystemCall;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Prepares huge-page mappings in advance: a background thread maps them and touches each page
 * (prefaulting).
 *
 * <p>The kernel zeroes a page on first touch. That takes about 0.25 ms for a huge page, or 5 ms if
 * a hypervisor must first provide the memory. The executor must not stall that long (law L6), and a
 * new hash table may have many such pages.
 *
 * <p>At most {@link #KEPT} unused mappings are kept; a new one evicts an older one.
 *
 * <p>Owned by: the allocator's thread; all allocators share one background thread.
 */
final class PreparedPages {
  private static final int KEPT = 3;

  /**
   * Bytes prefaulted per background task, so that a large hash table does not hold up the
   * prefaulting of slab memory.
   */
  private static final long TASK_BYTES = 4 * Pages.HUGE_PAGE_BYTES;

  private static final boolean HUGE_PAGES =
      !"false".equals(System.getProperty("millrace.memory.hugePages"));

  private static final ExecutorService THREAD =
      Executors.newSingleThreadExecutor(PreparedPages::thread);

  private final @Nullable Mapping[] kept = new Mapping[KEPT];
  private final boolean preparesAhead;
  private int nextIndex;
  private boolean used;

  /**
   * A mapping that the background thread is prefaulting. When the thread is done, it stores the
   * mapping's address in {@link #state}.
   */
  private static final class Mapping {
    private static final SystemCall MEMSET = SystemCall.returningLong("memset");
    private static final long IN_PROGRESS = 0;
    private static final long CANCELLED = 1;

    final long bytes;
    private final AtomicLong state = new AtomicLong(IN_PROGRESS);

    Mapping(long bytes) {
      this.bytes = bytes;
    }

    /**
     * Takes ownership of the mapping if it is fully prefaulted. Otherwise cancels the prefaulting,
     * and the background thread unmaps the memory.
     *
     * @return the address, or 0 if mmap failed or the prefaulting was cancelled
     */
    long takeOver() {
      long address = state.getAndSet(CANCELLED);
      return address == CANCELLED ? 0 : address;
    }

    void release() {
      long address = takeOver();
      if (address != 0) {
        Pages.unmap(address, bytes);
      }
    }

    boolean isDone() {
      return state.get() != IN_PROGRESS;
    }

    void begin() {
      try {
        touch(map(bytes), 0);
      } catch (OutOfMemoryError e) {
        // Ignore the failure here. When the allocator needs the memory, it calls mmap itself and
        // reports any error.
        state.set(CANCELLED);
      }
    }

    private void touch(long address, long from) {
      long to = Math.min(bytes, from + TASK_BYTES);
      // Fault the pages in by writing to them. madvise could do that too, but would block the
      // allocator's mmap calls while it runs. A fault in Java code would hold up a garbage
      // collection, and so all threads.
      for (long at = from; at < to && state.get() == IN_PROGRESS; at += Pages.HUGE_PAGE_BYTES) {
        long _ = MEMSET.call(address + at, 0, Math.min(Pages.HUGE_PAGE_BYTES, to - at));
      }
      if (to < bytes && state.get() == IN_PROGRESS) {
        THREAD.execute(() -> touch(address, to));
      } else if (!state.compareAndSet(IN_PROGRESS, address)) {
        Pages.unmap(address, bytes);
      }
    }
  }

  /**
   * Disables prefaulting in a simulation, because prefaulting uses a real, shared kernel thread.
   */
  PreparedPages(Environment environment) {
    preparesAhead = environment.hasKernelThreads();
  }

  /**
   * Starts prefaulting a mapping of this size, unless one is ready or in progress.
   *
   * @return true if there is nothing to wait for, because the mapping is ready or mmap failed
   */
  boolean prepare(long bytes) {
    if (!preparesAhead) {
      return true;
    }
    for (Mapping mapping : kept) {
      if (mapping != null && mapping.bytes == bytes) {
        return mapping.isDone();
      }
    }
    Mapping older = kept[nextIndex];
    if (older != null) {
      older.release();
    }
    Mapping mapping = new Mapping(bytes);
    kept[nextIndex] = mapping;
    nextIndex = (nextIndex + 1) % KEPT;
    used = true;
    THREAD.execute(mapping::begin);
    return false;
  }

  /**
   * Returns a zeroed, huge-page-aligned mapping of this size, prefaulted if one is ready.
   *
   * @throws OutOfMemoryError if mmap fails
   */
  long take(long bytes) {
    for (int i = 0; i < KEPT; i++) {
      Mapping mapping = kept[i];
      if (mapping != null && mapping.bytes == bytes) {
        if (bytes == Pages.HUGE_PAGE_BYTES && !mapping.isDone()) {
          // The background thread has not finished prefaulting this huge page, so return a new
          // mapping instead. Let the prefaulting continue: the next request can use that page, and
          // the work is not wasted.
          return map(bytes);
        }
        kept[i] = null;
        long address = mapping.takeOver();
        return address == 0 ? map(bytes) : address;
      }
    }
    return map(bytes);
  }

  /**
   * Unmaps, on the background thread, the mappings that were prefaulted for hash tables but never
   * used.
   */
  void releaseTables() {
    for (int i = 0; i < KEPT; i++) {
      Mapping mapping = kept[i];
      if (mapping != null && mapping.bytes > Pages.HUGE_PAGE_BYTES) {
        kept[i] = null;
        THREAD.execute(mapping::release);
      }
    }
  }

  /** Unmaps everything, and waits until previously cancelled mappings are unmapped too. */
  void close() {
    for (int i = 0; i < KEPT; i++) {
      Mapping mapping = kept[i];
      if (mapping != null) {
        mapping.release();
        kept[i] = null;
      }
    }
    if (used) {
      // Wait twice for the background thread. A task that is running now may queue a follow-up
      // task, which only the second wait covers.
      awaitQueuedTasks();
      awaitQueuedTasks();
    }
  }

  /**
   * Creates the prefaulting thread. Its wake-up must not preempt the executor. But its priority
   * must not be low either: during a page fault it holds a kernel lock that the executor needs to
   * map memory, also while it waits for a core.
   */
  private static Thread thread(Runnable work) {
    return Thread.ofPlatform()
        .name("prepared-pages")
        .daemon()
        .unstarted(() -> {
          Pages.scheduleAsBatch();
          work.run();
        });
  }

  private static void awaitQueuedTasks() {
    try {
      THREAD.submit(() -> {}).get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  private static long map(long bytes) {
    long address = Pages.mapAligned(bytes, Pages.HUGE_PAGE_BYTES);
    adviseHuge(address, bytes);
    return address;
  }

  /** Requests huge pages, unless they are disabled. */
  static void adviseHuge(long address, long bytes) {
    if (HUGE_PAGES) {
      Pages.adviseHuge(address, bytes);
    }
  }
}

package dev.millrace.backlog;

import org.jspecify.annotations.Nullable;

/**
 * Reports this JVM's native allocations to an observer. When a simulated server crashes, the JVM
 * keeps running, so the kernel does not free that server's memory. The simulation uses these
 * reports to free the memory itself.
 *
 * <p>Thread-safe.
 */
public final class Mappings {
  /**
   * Is notified of native allocations, on the thread that maps or unmaps the memory. An unmap may
   * cover only part of a mapping.
   */
  public interface Observer {
    void mapped(long address, long bytes);

    void unmapped(long address, long bytes);

    /** Reports an allocation by a native library. {@code free} releases it and is idempotent. */
    void allocated(Runnable free);
  }

  private static volatile @Nullable Observer observer;

  private Mappings() {}

  public static void observe(@Nullable Observer newObserver) {
    observer = newObserver;
  }

  public static void mapped(long address, long bytes) {
    Observer current = observer;
    if (current != null) {
      current.mapped(address, bytes);
    }
  }

  public static void unmapped(long address, long bytes) {
    Observer current = observer;
    if (current != null) {
      current.unmapped(address, bytes);
    }
  }

  public static void allocated(Runnable free) {
    Observer current = observer;
    if (current != null) {
      current.allocated(free);
    }
  }
}

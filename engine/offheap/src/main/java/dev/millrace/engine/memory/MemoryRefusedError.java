package dev.millrace.engine.memory;

/**
 * Thrown when the OS refuses an allocation, or when an operation would use too much of the Java
 * heap. Unlike heap exhaustion, this aborts only the current operation, because smaller allocations
 * may still succeed.
 */
public final class MemoryRefusedError extends OutOfMemoryError {
  private static final long serialVersionUID = 1;

  /** Who refused the allocation. */
  public enum Source {
    /** A limit on what one request may take of the Java heap. */
    HEAP_SHARE,
    /** Any allocation can fail in this way, also in the middle of a change. */
    OPERATING_SYSTEM
  }

  private final Source source;

  /** Creates an error whose message names the allocation and the reason. */
  public MemoryRefusedError(Source source, String message) {
    super(message);
    this.source = source;
  }

  public Source source() {
    return source;
  }
}

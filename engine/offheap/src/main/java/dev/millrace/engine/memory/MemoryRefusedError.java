package dev.millrace.engine.memory;

/**
 * Thrown when the OS refuses an allocation, or when an operation would use too much of the Java
 * heap. Unlike heap exhaustion, this aborts only the current operation, because smaller allocations
 * may still succeed.
 */
public final class MemoryRefusedError extends OutOfMemoryError {
  private static final long serialVersionUID = 1;

  /** Creates an error whose message names the allocation and the reason. */
  public MemoryRefusedError(String message) {
    super(message);
  }
}

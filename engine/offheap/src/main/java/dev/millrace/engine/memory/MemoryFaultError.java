package dev.millrace.engine.memory;

/**
 * An invalid use of off-heap memory, detected by the checked mode. It always indicates a bug, never
 * bad input, and is an {@link Error} so that ordinary exception handlers do not swallow it.
 */
public final class MemoryFaultError extends Error {
  private static final long serialVersionUID = 1L;

  /** The kind of misuse. */
  public enum Fault {
    /** An access that extends beyond the bounds of an allocation. */
    OUT_OF_BOUNDS,
    /** An access to memory that was freed. */
    USE_AFTER_FREE,
    /** A second free of one allocation. */
    DOUBLE_FREE,
    /** A free or reallocation of an address that is not the start of an allocation. */
    NOT_AN_ALLOCATION,
    /** An access to memory that belongs to no allocation. */
    WILD_ACCESS,
    /** An allocation that was still live when its allocator was closed. */
    LEAK,
    /** An allocator used by a thread that does not own it. */
    WRONG_THREAD
  }

  private final Fault fault;

  MemoryFaultError(Fault fault, String message) {
    super(fault + ": " + message);
    this.fault = fault;
  }

  public Fault fault() {
    return fault;
  }
}

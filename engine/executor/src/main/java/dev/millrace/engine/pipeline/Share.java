package dev.millrace.engine.pipeline;

/** The part of the executor's time that a {@link Slice} with work gets while clients are busy. */
@FunctionalInterface
public interface Share {
  /** Above 0 and below 1. Read after each step that leaves work. */
  double fraction();

  /** Whether the share gives way when all shares together are too large. */
  default boolean mayShrink() {
    return true;
  }

  /** Whether the share also limits the task on an idle server, because a directive says so. */
  default boolean limitsIdleServer() {
    return false;
  }

  /** A constant share that may shrink. */
  static Share of(double fraction) {
    return () -> fraction;
  }

  /** A constant share that does not shrink, for a task that keeps memory within its bounds. */
  static Share firm(double fraction) {
    return new Share() {
      @Override
      public double fraction() {
        return fraction;
      }

      @Override
      public boolean mayShrink() {
        return false;
      }
    };
  }
}

package dev.millrace.engine.simulation;

/** Thrown when a simulation violates an invariant. */
@SuppressWarnings("serial")
public final class InvariantViolation extends AssertionError {
  private InvariantViolation(String message) {
    super(message);
  }

  /** Throws with the formatted message unless the invariant holds. */
  @SuppressWarnings("AnnotateFormatMethod") // Error Prone's @FormatMethod would add a dependency
  public static void unless(boolean holds, String message, Object... details) {
    if (!holds) {
      throw new InvariantViolation(message.formatted(details));
    }
  }
}

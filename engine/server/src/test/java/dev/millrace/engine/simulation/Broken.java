package dev.millrace.engine.simulation;

/** Thrown when a simulation violates an invariant. */
@SuppressWarnings("serial")
public final class Broken extends AssertionError {
  private Broken(String message) {
    super(message);
  }

  /** Throws with the formatted message unless the invariant holds. */
  @SuppressWarnings("AnnotateFormatMethod") // FormatMethod would need another dependency
  public static void unless(boolean holds, String message, Object... details) {
    if (!holds) {
      throw new Broken(message.formatted(details));
    }
  }
}

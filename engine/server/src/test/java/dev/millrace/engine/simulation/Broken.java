package dev.millrace.engine.simulation;

/** Thrown when a simulation violates an invariant. */
@SuppressWarnings("serial")
public final class Broken extends AssertionError {
  private Broken(String how) {
    super(how);
  }

  /** Throws with the formatted message unless the invariant holds. */
  @SuppressWarnings("AnnotateFormatMethod") // FormatMethod would need another dependency
  public static void unless(boolean kept, String how, Object... details) {
    if (!kept) {
      throw new Broken(how.formatted(details));
    }
  }
}

package dev.millrace.engine.value;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Thrown when an RDB-encoded value is invalid for its type. */
public final class ValueFormatException extends IOException {
  private static final long serialVersionUID = 1;

  private final boolean unsupportedType;
  private final @Nullable String skippableType;

  public ValueFormatException(String message) {
    this(message, false, null);
  }

  private ValueFormatException(
      String message, boolean unsupportedType, @Nullable String skippableType) {
    super(message);
    this.skippableType = skippableType;
    this.unsupportedType = unsupportedType;
  }

  /**
   * Creates the exception for a value whose type this server does not support. The value itself may
   * be intact.
   */
  public static ValueFormatException unsupportedType(String message) {
    return new ValueFormatException(message, true, null);
  }

  /**
   * Creates the exception for a value that this server cannot store, but that the loader can skip.
   */
  public static ValueFormatException skippableType(String message, String type) {
    return new ValueFormatException(message, true, type);
  }

  /**
   * Returns the name of the unsupported value type, or null if the loader cannot skip the value.
   */
  public @Nullable String skippableTypeName() {
    return skippableType;
  }

  /** Whether {@code failure} or one of its causes reports an unsupported value type. */
  public static boolean isUnsupportedType(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof ValueFormatException value) {
        return value.unsupportedType;
      }
    }
    return false;
  }
}

package dev.millrace.engine.value;

import java.io.IOException;

/** The bytes of a value in RDB's form are not what its type allows. */
public final class ValueFormatException extends IOException {
  private static final long serialVersionUID = 1;

  private final boolean unsupportedType;

  public ValueFormatException(String message) {
    this(message, false);
  }

  private ValueFormatException(String message, boolean unsupportedType) {
    super(message);
    this.unsupportedType = unsupportedType;
  }

  /** The value may be intact, but this server does not have its type. */
  public static ValueFormatException unsupportedType(String message) {
    return new ValueFormatException(message, true);
  }

  /** Whether {@code failure} is, or was caused by, a value of a type that this server lacks. */
  public static boolean isUnsupportedType(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof ValueFormatException value) {
        return value.unsupportedType;
      }
    }
    return false;
  }
}

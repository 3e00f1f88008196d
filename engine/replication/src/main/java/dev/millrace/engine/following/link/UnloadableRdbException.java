package dev.millrace.engine.following.link;

import dev.millrace.engine.value.ValueFormatException;
import java.io.IOException;

/**
 * The master's RDB cannot be loaded: it is corrupt, unsupported or too large for memory. An
 * immediate retry would most likely fetch the same bytes.
 */
public final class UnloadableRdbException extends IOException {
  /** Creates the exception; the message states the error and its position in the RDB. */
  public UnloadableRdbException(String message, Throwable cause) {
    super(message, cause);
  }

  /** Whether the load failed because of an unsupported value type rather than corruption. */
  boolean isUnsupported() {
    return ValueFormatException.isUnsupportedType(this);
  }
}

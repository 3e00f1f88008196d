package dev.millrace.engine.acl;

/** Thrown for invalid user definitions; the message is Redis's error text. */
public final class AclException extends Exception {
  private static final long serialVersionUID = 1L;

  AclException(String message) {
    super(message, null, false, false);
  }

  /** The error message. */
  public String text() {
    return String.valueOf(getMessage());
  }
}

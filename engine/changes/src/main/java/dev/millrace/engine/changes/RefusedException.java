package dev.millrace.engine.changes;

/**
 * Thrown when a change stream request is refused. The message is the error reply without its ERR
 * prefix.
 */
final class RefusedException extends Exception {
  private static final long serialVersionUID = 1;

  RefusedException(String reply) {
    super(reply);
  }
}

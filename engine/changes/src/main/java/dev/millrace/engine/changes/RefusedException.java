package dev.millrace.engine.changes;

/** A request cannot be served; the message is the error reply, without its prefix. */
final class RefusedException extends Exception {
  private static final long serialVersionUID = 1;

  RefusedException(String reply) {
    super(reply);
  }
}

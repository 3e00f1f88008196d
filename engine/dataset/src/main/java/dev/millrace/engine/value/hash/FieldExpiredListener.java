package dev.millrace.engine.value.hash;

import dev.millrace.engine.keyspace.Database;

/**
 * Notified before an expired hash field is deleted, in order to propagate the deletion. Must not
 * modify any key.
 */
@FunctionalInterface
public interface FieldExpiredListener {
  /**
   * Reports one expired field. If active expiry found the field, {@code fieldAddress} stays valid
   * until {@link #sweepEnds}. If a command found it, the address points into that command's
   * arguments.
   */
  void expired(
      Database database, long keyAddress, int keyLength, long fieldAddress, int fieldLength);

  /** Active expiry is about to report one or more fields of one hash. */
  default void sweepBegins() {}

  /**
   * Active expiry has finished reporting a hash's fields.
   *
   * @param emptied whether no fields remain, so that the key is deleted too
   */
  default void sweepEnds(Database database, long keyAddress, int keyLength, boolean emptied) {}
}

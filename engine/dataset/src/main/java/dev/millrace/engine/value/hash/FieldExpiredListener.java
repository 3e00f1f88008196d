package dev.millrace.engine.value.hash;

import dev.millrace.engine.keyspace.Database;

/**
 * Notified before an expired hash field is deleted, in order to propagate the deletion. Must not
 * modify any key.
 */
@FunctionalInterface
public interface FieldExpiredListener {
  /**
   * Reports one expired field. During active expiry, the field name stays valid until {@link
   * #sweepEnds}. Otherwise the name points into an argument of the current command.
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

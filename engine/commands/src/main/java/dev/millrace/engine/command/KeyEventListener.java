package dev.millrace.engine.command;

import dev.millrace.engine.keyspace.Database;

/** Receives the key events from which keyspace notifications are published. */
@FunctionalInterface
public interface KeyEventListener {
  /**
   * Called by the command that caused the event. Must not modify any key.
   *
   * @param eventClass one bit of {@link dev.millrace.engine.config.KeyspaceEvents}
   * @param event the event name, such as {@code lpush}
   */
  void onEvent(int eventClass, String event, Database database, long keyAddress, int keyLength);

  /**
   * Reports which fields of a hash an event affected. Called after {@link #onEvent}, and only if
   * {@code KeyspaceEvents.SUBKEYS} is enabled.
   */
  default void onFieldEvent(
      FieldEvent fields, String event, Database database, long keyAddress, int keyLength) {}

  /**
   * Whether keyspace notifications are enabled for any of these event classes. Only a command whose
   * event is expensive to detect needs to check this first.
   */
  default boolean wants(int eventClasses) {
    return false;
  }
}

package dev.millrace.engine.command;

import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Database;

/**
 * Publishes keyspace events for expired hash fields: one {@code hexpired} for all fields of a hash
 * that are deleted together, then {@code del} if the hash became empty.
 *
 * <p>Owned by: executor thread.
 */
public final class ExpiredFields {
  private enum State {
    IDLE,
    BEGUN,
    COLLECTED
  }

  private final FieldEvent event = new FieldEvent();
  private State state = State.IDLE;

  /**
   * Starts a batch of expired hash fields. {@link #end} publishes one event for the whole batch.
   */
  public void begin(Call call) {
    event.begin(call);
    state = State.BEGUN;
  }

  /**
   * Reports an expired hash field. If {@link #begin} has started a batch, the field joins that
   * batch until {@link #end} publishes it. Otherwise this method publishes {@code hexpired}
   * immediately.
   */
  void add(Call call, Database database, long key, int keyLength, long field, int fieldLength) {
    if (state == State.IDLE) {
      event.begin(call).add(field, fieldLength).publish(call, "hexpired", database, key, keyLength);
    } else {
      event.add(field, fieldLength);
      state = State.COLLECTED;
    }
  }

  /**
   * Ends a batch of expired hash fields. Publishes {@code hexpired} if any field expired, and then
   * {@code del} if the hash became empty.
   */
  public void end(Call call, Database database, long key, int keyLength, boolean emptied) {
    boolean any = state == State.COLLECTED;
    state = State.IDLE;
    if (any) {
      event.publish(call, "hexpired", database, key, keyLength);
    }
    if (emptied) {
      call.notify(KeyspaceEvents.GENERIC, "del", database, key, keyLength);
    }
  }
}

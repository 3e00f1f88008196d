package dev.millrace.engine.command;

import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Database;
import java.util.Arrays;

/**
 * A reusable keyspace event for a hash, with the affected fields (Redis 8.8's subkey
 * notifications). Fields are collected only if those notifications are enabled.
 *
 * <p>Owned by: executor thread.
 */
public final class FieldEvent {
  /** Address and length of each field. */
  private long[] fields = new long[16];

  private int count;
  private boolean wanted;

  /** Starts a new event by clearing the list of fields. */
  public FieldEvent begin(Call call) {
    count = 0;
    wanted = call.wantsEvents(KeyspaceEvents.SUBKEYS);
    return this;
  }

  /** Adds a command argument as a field. */
  public FieldEvent add(Call call, int argument) {
    return wanted ? add(call.address(argument), call.length(argument)) : this;
  }

  /**
   * Adds a field name. The name is not copied, so its memory must stay valid until the event is
   * published.
   */
  public FieldEvent add(long address, int length) {
    if (wanted) {
      if (2 * count == fields.length) {
        fields = Arrays.copyOf(fields, 2 * fields.length);
      }
      fields[2 * count] = address;
      fields[2 * count + 1] = length;
      count++;
    }
    return this;
  }

  /** Adds the fields of the field-value pairs in the arguments {@code [first, end)}. */
  public FieldEvent addPairs(Call call, int first, int end) {
    for (int i = first; wanted && i < end; i += 2) {
      add(call, i);
    }
    return this;
  }

  /** Publishes the event for the key in the command's first argument. */
  public void publish(Call call, String event) {
    publish(call, event, call.database(), call.address(1), call.length(1));
  }

  /** Publishes the event for the given key. */
  public void publish(Call call, String event, Database database, long keyAddress, int keyLength) {
    call.notify(KeyspaceEvents.HASH, event, database, keyAddress, keyLength);
    if (count > 0) {
      call.notify(this, event, database, keyAddress, keyLength);
    }
  }

  public int count() {
    return count;
  }

  public long address(int field) {
    return fields[2 * field];
  }

  public int length(int field) {
    return (int) fields[2 * field + 1];
  }
}

package dev.millrace.engine.command;

import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;

/**
 * Publishes keyspace events when a command replaces a key's whole value. The events are {@code
 * overwritten} and {@code type_changed}, from Redis 8.2. If both are disabled, this class does no
 * key lookups.
 *
 * <p>Stateless; executor thread.
 */
public final class Overwrites {
  private static final int NOTHING = -1;

  private Overwrites() {}

  /**
   * Captures the type of a key's value before a command overwrites it. Pass the result to {@link
   * #after}.
   *
   * @param key the key's argument index
   */
  public static int before(Call call, int key) {
    return isWanted(call) ? typeOf(call, call.database(), key) : NOTHING;
  }

  /** Like {@link #before(Call, int)}, for a key in the given database. */
  public static int before(Call call, Database database, int key) {
    return isWanted(call) ? typeOf(call, database, key) : NOTHING;
  }

  /**
   * Publishes {@code overwritten} if the command replaced an existing value. Also publishes {@code
   * type_changed} if the new value has a different type.
   */
  public static void after(Call call, int key, int before) {
    if (before != NOTHING) {
      after(call, call.database(), key, before);
    }
  }

  /** Like {@link #after(Call, int, int)}, for a key in the given database. */
  public static void after(Call call, Database database, int key, int before) {
    long address = call.address(key);
    // Include expired keys, because "overwritten" must be published even if the new value has
    // already expired.
    long entry =
        before == NOTHING
            ? 0
            : database.findIncludingExpired(address, call.length(key), call.keyHash(key));
    if (entry == 0) {
      return;
    }
    call.notify(KeyspaceEvents.OVERWRITTEN, "overwritten", database, address, call.length(key));
    if (Entry.type(entry) != before) {
      call.notify(KeyspaceEvents.TYPE_CHANGED, "type_changed", database, address, call.length(key));
    }
  }

  private static boolean isWanted(Call call) {
    return call.wantsEvents(KeyspaceEvents.OVERWRITTEN | KeyspaceEvents.TYPE_CHANGED);
  }

  private static int typeOf(Call call, Database database, int key) {
    long entry =
        database.findIncludingExpired(call.address(key), call.length(key), call.keyHash(key));
    boolean exists =
        entry != 0 && !(Entry.hasExpiry(entry) && call.keyspace().hasPassed(Entry.expireAt(entry)));
    return exists ? Entry.type(entry) : NOTHING;
  }
}

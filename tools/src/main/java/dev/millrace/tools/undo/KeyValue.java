package dev.millrace.tools.undo;

import dev.millrace.engine.offline.PastKeys.PastKey;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * What a key held at one point.
 *
 * @param payload the value, as for RESTORE
 * @param expireAtMillis 0 if the key has no TTL
 * @param lastMillis when the key, or the last field of its hash, expires
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared by equals.
record KeyValue(byte[] payload, long expireAtMillis, long lastMillis) {
  static @Nullable KeyValue of(@Nullable PastKey key) throws IOException {
    return key == null
        ? null
        : new KeyValue(key.copyOfPayload(), key.expireAtMillis(), key.lastMillis());
  }

  /** Whether there is a value, and it has not expired by this time. */
  static boolean existsAt(@Nullable KeyValue value, long millis) {
    return value != null && millis <= value.lastMillis;
  }
}

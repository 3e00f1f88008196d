package dev.millrace.tools.undo;

import dev.millrace.engine.offline.PayloadComparison;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * How a key's live value compares with those before and after the job.
 *
 * @param lastMillis when the live key expires; negative if there is none
 */
record Sighting(long lastMillis, boolean equalsBefore, boolean equalsAfter) {
  static final Sighting ABSENT = new Sighting(-1, false, false);

  /** A value of which nothing is known. */
  static final Sighting UNKNOWN = new Sighting(Long.MAX_VALUE, false, false);

  /** Compares a live value. */
  static Sighting of(ChangedKey key, KeyValue live, PayloadComparison values) throws IOException {
    boolean equalsAfter = areEqual(live, key.after, values);
    // The usual case needs no second comparison of contents. If the job has changed only the
    // encoding of such a key, that gets the same value again.
    boolean isUsual = equalsAfter && key.conflict() == null;
    return new Sighting(
        live.lastMillis(),
        isUsual ? isIdentical(key.before, key.after) : areEqual(live, key.before, values),
        equalsAfter);
  }

  private static boolean isIdentical(@Nullable KeyValue one, @Nullable KeyValue other) {
    return one != null
        && other != null
        && one.expireAtMillis() == other.expireAtMillis()
        && Arrays.equals(one.payload(), other.payload());
  }

  private static boolean areEqual(KeyValue live, @Nullable KeyValue past, PayloadComparison values)
      throws IOException {
    return past != null
        && past.expireAtMillis() == live.expireAtMillis()
        && values.areEqual(past.payload(), live.payload());
  }

  /** Whether the key is as it would be now, had nothing written it since before the job. */
  boolean isAsBefore(ChangedKey key, long nowMillis) {
    return equalsBefore || (lastMillis < nowMillis && !KeyValue.existsAt(key.before, nowMillis));
  }

  /** Whether the key is as it would be now, had nothing written it since the job. */
  boolean isAsAfter(ChangedKey key, long nowMillis) {
    return equalsAfter || (lastMillis < nowMillis && !KeyValue.existsAt(key.after, nowMillis));
  }
}

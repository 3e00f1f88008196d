package dev.millrace.engine.command.once;

import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The ID of a session for idempotent retries (MILLRACE ONCE). The ID contains the session's
 * creation time. Without that time, the server could not tell a new session from an expired one,
 * because neither has deduplication records.
 *
 * @param text the ID as clients send it
 * @param beganMillis the creation time
 */
record SessionId(String text, long beganMillis) {
  private static final Pattern FORM = Pattern.compile("[0-9a-f]{12}-[0-9a-f]{16}");
  private static final int TIME_DIGITS = 12;
  private static final int RANDOM_BYTES = 8;
  private static final SecureRandom RANDOM = new SecureRandom();

  /** Generates a new session ID. */
  static SessionId generate(long nowMillis) {
    byte[] unique = new byte[RANDOM_BYTES];
    RANDOM.nextBytes(unique);
    String time = HexFormat.of().toHexDigits(nowMillis, TIME_DIGITS);
    return new SessionId(time + "-" + HexFormat.of().formatHex(unique), nowMillis);
  }

  /** Parses a session ID; returns null if it is malformed. */
  static @Nullable SessionId of(String text) {
    return FORM.matcher(text).matches()
        ? new SessionId(text, HexFormat.fromHexDigitsToLong(text, 0, TIME_DIGITS))
        : null;
  }
}

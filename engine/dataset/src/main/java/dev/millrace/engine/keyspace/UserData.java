package dev.millrace.engine.keyspace;

/**
 * Implements {@code hide-user-data-from-log}. All key names and client text must pass through here
 * before reaching the server log. The setting is process-wide.
 *
 * <p>Thread-safe.
 */
public final class UserData {
  private static volatile boolean hidden;

  private UserData() {}

  /** Applies the {@code hide-user-data-from-log} setting. */
  public static void hideFromLog(boolean hide) {
    hidden = hide;
  }

  /** Returns the text, or Redis's placeholder if user data is hidden. */
  public static String forLog(String text) {
    return hidden ? "*redacted*" : text;
  }
}

package dev.millrace.engine.keyspace;

/**
 * {@code hide-user-data-from-log}: every key name or text of a client passes through here before it
 * enters a message for the server log. Like the log, the setting belongs to the process.
 *
 * <p>Threads: any.
 */
public final class UserData {
  private static volatile boolean hidden;

  private UserData() {}

  /** Applies the directive. */
  public static void hideFromLog(boolean hide) {
    hidden = hide;
  }

  /** The text, or Redis's placeholder for it. */
  public static String forLog(String text) {
    return hidden ? "*redacted*" : text;
  }
}

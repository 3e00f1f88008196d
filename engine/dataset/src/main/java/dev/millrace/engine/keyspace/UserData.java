package dev.millrace.engine.keyspace;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/**
 * Implements {@code hide-user-data-from-log}. All key names and client text must pass through here
 * before reaching the server log. The servers of a JVM share their log, so data is hidden while any
 * of them asks for that.
 *
 * <p>Thread-safe.
 */
public final class UserData {
  private static final Set<BooleanSupplier> SETTINGS = ConcurrentHashMap.newKeySet();

  private UserData() {}

  /** Follows a server's {@code hide-user-data-from-log} until the returned action is run. */
  public static Runnable follow(BooleanSupplier hides) {
    SETTINGS.add(hides);
    return () -> SETTINGS.remove(hides);
  }

  /** Returns the text, or Redis's placeholder if user data is hidden. */
  public static String forLog(String text) {
    return SETTINGS.stream().anyMatch(BooleanSupplier::getAsBoolean) ? "*redacted*" : text;
  }
}

package dev.millrace.engine.command;

import dev.millrace.engine.protocol.Request;
import java.nio.charset.StandardCharsets;

/**
 * Identifies the secret arguments that must not appear in logs or MONITOR output. Stateless and
 * thread-safe.
 */
public final class Redaction {
  /** The placeholder shown instead of a secret. */
  public static final String PLACEHOLDER = "(redacted)";

  private static final byte[] AUTH = "auth".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] AUTH2 = "auth2".getBytes(StandardCharsets.US_ASCII);

  private Redaction() {}

  /** Whether a command can have secret arguments. */
  public static boolean mayHaveSecrets(Command command) {
    return switch (command.fullName()) {
      case "auth", "hello", "migrate", "acl|setuser" -> true;
      default -> false;
    };
  }

  /** Whether an argument is a password or an equivalent secret. */
  public static boolean isSecret(Request request, Command command, int argument) {
    return switch (command.fullName()) {
      case "auth" -> argument > 0;
      case "hello" -> follows(request, argument, 3, 2, AUTH);
      case "migrate" ->
          follows(request, argument, 7, 1, AUTH) || follows(request, argument, 7, 2, AUTH2);
      case "acl|setuser" -> argument > 1;
      default -> false;
    };
  }

  /**
   * Whether an argument comes at most {@code reach} positions after the given keyword. For example,
   * the password in {@code AUTH username password} comes two positions after AUTH.
   */
  private static boolean follows(
      Request request, int argument, int from, int reach, byte[] keyword) {
    for (int before = 1; before <= reach; before++) {
      if (argument - before >= from - 1 && request.is(argument - before, keyword)) {
        return true;
      }
    }
    return false;
  }
}

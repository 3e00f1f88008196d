package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.protocol.Request;
import java.util.Locale;

/** Builds Redis's error messages for unknown commands. Stateless; executor thread. */
final class UnknownCommand {
  private static final int SHOWN_BYTES_MAX = 128;

  private UnknownCommand() {}

  static String refusal(Request request, boolean asRedis70) {
    String feature = AbsentFeatures.of(shown(request, 0));
    if (feature != null && !asRedis70) {
      // Keep the prefix "ERR unknown command". Client libraries use it to detect a missing module.
      return "ERR unknown command '"
          + shown(request, 0)
          + "': Millrace does not support "
          + feature;
    }
    if (request.argc() == 1 && !asRedis70) {
      return "ERR unknown command '" + shown(request, 0) + "'";
    }
    StringBuilder text =
        new StringBuilder("ERR unknown command '")
            .append(shown(request, 0))
            .append("', with args beginning with: ");
    int from = text.length();
    for (int i = 1; i < request.argc() && text.length() - from < SHOWN_BYTES_MAX; i++) {
      String argument = shown(request, i);
      // Truncate at the first NUL byte, as C does.
      int end = argument.indexOf(0);
      argument = end < 0 ? argument : argument.substring(0, end);
      int room = SHOWN_BYTES_MAX - (text.length() - from);
      text.append('\'').append(argument, 0, Math.min(argument.length(), room)).append("' ");
    }
    return text.toString();
  }

  /** The error for an unknown subcommand; see {@link #refusal(Request, boolean)}. */
  static String refusal(Request request, Command container) {
    return "ERR unknown subcommand '"
        + shown(request, 1)
        + "'. Try "
        + container.name().toUpperCase(Locale.ROOT)
        + " HELP.";
  }

  /** An argument, truncated for display. */
  static String shown(Request request, int argument) {
    return request.text(argument, SHOWN_BYTES_MAX);
  }
}

package dev.millrace.engine.json;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import java.nio.charset.StandardCharsets;

/** Keyword and arity helpers for the JSON commands. */
final class JsonArguments {
  private JsonArguments() {}

  /** Converts a lowercase keyword to the bytes that {@link Call#is} expects. */
  static byte[] of(String word) {
    return word.getBytes(StandardCharsets.US_ASCII);
  }

  /** Rejects a command with more than this many arguments, counting its name. */
  static void requireAtMost(Call call, int arguments) {
    if (call.argc() > arguments) {
      throw wrongArity(call);
    }
  }

  static CommandError wrongArity(Call call) {
    return new CommandError(
        "ERR wrong number of arguments for '" + call.command().fullName() + "' command");
  }
}

package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.keyspace.SkippedData;
import dev.millrace.engine.keyspace.UserData;
import dev.millrace.engine.protocol.Request;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Detects commands from a master or an AOF that this server cannot execute. Such a command
 * succeeded on the server that first ran it. If it fails here, either the data differs, or this
 * server does not support that form of the command.
 *
 * <p>The error text cannot tell the two cases apart. For example, XADD reports an unknown option as
 * an invalid ID. So only an error created by {@link CommandError#ofData} is blamed on the data, and
 * every other error means that the command is unsupported.
 *
 * <p>Stateless.
 */
public final class Unsupported {
  private static final int NAME_BYTES_MAX = 64;
  private static final int ERROR_CHARS_MAX = 160;
  private static final String FOR_MISSING_DATABASE =
      "for a database that this server lacks, so raise the directive databases";

  private Unsupported() {}

  /**
   * Checks that a command exists and has a valid number of arguments. Returns a description of the
   * problem, or null if there is none.
   *
   * @param queued whether the command may be inside MULTI. Outside MULTI, a wrong argument count is
   *     ignored for harmless commands such as PING. Inside MULTI it is always reported, because it
   *     aborts the whole transaction.
   */
  public static @Nullable String byDeclaration(Request request, boolean queued) {
    Command command = (Command) request.command();
    if (command == null) {
      return unknown(request.text(0, NAME_BYTES_MAX)) + hint(request);
    }
    if (command.isContainer() && request.argc() > 1) {
      command = command.subcommand(request);
      if (command == null) {
        return unknown(request.text(0, NAME_BYTES_MAX) + " " + request.text(1, NAME_BYTES_MAX));
      }
    }
    return hasValidArity(command, request) || !(queued || canDiverge(command))
        ? null
        : unsupportedArguments(command, "ERR wrong number of arguments");
  }

  /** Like {@link Command#accepts}, for a request from a master or an AOF. */
  static boolean hasValidArity(Command command, Request request) {
    return command.accepts(request.argc())
        || (command.has(Trait.LATER_OPTIONS) && request.argc() > Math.abs(command.arity()));
  }

  /**
   * Whether this command is skipped when it comes from an AOF or a master.
   *
   * @param allowed the value of {@code skip-unsupported-types}
   */
  public static boolean isSkipped(Request request, boolean allowed) {
    return allowed && AbsentFeatures.ofSkippable(request) != null;
  }

  /**
   * Returns a suffix for the error about an unknown command: its feature and key if those are
   * known, and {@code skip-unsupported-types} if that would skip it.
   */
  public static String hint(Request request) {
    String feature = AbsentFeatures.of(request.text(0, NAME_BYTES_MAX));
    if (feature == null) {
      return "";
    }
    int key = AbsentFeatures.keyArgument(request);
    String target =
        key < request.argc()
            ? ", on \"" + UserData.forLog(request.text(key, NAME_BYTES_MAX)) + '"'
            : "";
    return printable(" (" + feature + ")" + target)
        + (isSkipped(request, true) ? "; " + SkippedData.HINT : "");
  }

  /**
   * Decides whether a command failed because this server does not support it, and if so returns a
   * description. Returns null if the failure is harmless or was caused by the data.
   */
  public static @Nullable String byError(Command command, CommandError error) {
    if (!canDiverge(command) || error.kind() == CommandError.Kind.DATA) {
      return null;
    }
    return error.equals(CommandError.BAD_DATABASE)
        ? describe(command, FOR_MISSING_DATABASE, error.reply())
        : unsupportedArguments(command, error.reply());
  }

  /** Whether the commands after this failure would act on other keys than on their source. */
  static boolean misdirects(Command command, CommandError error) {
    return error.equals(CommandError.BAD_DATABASE)
        || command.name().equals("select")
        || command.name().equals("swapdb");
  }

  /** Describes a write that is meant for a database that this server lacks. */
  public static String inMissingDatabase(Command command, int database) {
    return describe(command, FOR_MISSING_DATABASE, "database " + database);
  }

  /**
   * Called when a supported write command from the master or the AOF fails. Counts the failure and
   * returns a description of it.
   */
  static String countFailed(
      SkippedData skipped, Request request, Command command, Throwable error) {
    int key = command.firstKey();
    skipped.count(
        SkippedData.Kind.FAILED_WRITES,
        command.fullName(),
        request.address(key),
        key == 0 ? 0 : request.length(key));
    return describe(
        command, "that succeeded on its source and fails here", String.valueOf(error.getMessage()));
  }

  /**
   * Whether a failure of this command can make the dataset diverge from the master's. False for
   * commands that change no data, such as REPLCONF and PUBLISH. Also false for scripts, because a
   * propagated script may have failed on the master too.
   */
  private static boolean canDiverge(Command command) {
    return command.isWrite() || command.name().equals("select") || command.name().equals("multi");
  }

  private static String unknown(String name) {
    return printable("the command '" + name + "', which this server does not support");
  }

  private static String unsupportedArguments(Command command, String error) {
    return describe(command, "with arguments that this server does not support", error);
  }

  private static String describe(Command command, String problem, String error) {
    return printable(
        "the command '"
            + command.fullName().replace('|', ' ').toUpperCase(Locale.ROOT)
            + "' "
            + problem
            + " ("
            + UserData.forLog(error.substring(0, Math.min(error.length(), ERROR_CHARS_MAX)))
            + ")");
  }

  /** Replaces control characters, because the text appears in an INFO line. */
  private static String printable(String text) {
    return text.replaceAll("\\p{Cntrl}", " ");
  }
}

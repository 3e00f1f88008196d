package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.keyspace.UserData;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.protocol.Request;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Errors in answer to a master or a replica, where nobody reads them: a command that went well
 * there and fails here says that the two no longer hold the same. They are counted (INFO's {@code
 * unexpected_error_replies}) and logged in the words that Redis's operators look for.
 *
 * <p>Owned by: executor thread.
 */
public final class UnexpectedErrors {
  private static final Logger LOG = LoggerFactory.getLogger(UnexpectedErrors.class);
  private static final String ERR = "ERR ";

  private final Statistics statistics;

  UnexpectedErrors(Statistics statistics) {
    this.statistics = statistics;
  }

  /**
   * A command of our master failed here.
   *
   * @param errors how many errors it ended in: more than one, where it was an EXEC
   */
  public void toMaster(Request request, ReplyWriter reply, long errors) {
    report("This replica is sending an error to its master", request, reply, errors);
  }

  /** A replica sent a command that failed. */
  void toReplica(Request request, ReplyWriter reply, long errors) {
    report("This master is sending an error to its replica", request, reply, errors);
  }

  private void report(String what, Request request, ReplyWriter reply, long errors) {
    statistics.unexpectedErrorsReplied(errors);
    String last = reply.lastError();
    LOG.warn(
        "== CRITICAL == {}: '{}' after processing the command '{}'",
        what,
        UserData.forLog(last.startsWith(ERR) ? last.substring(ERR.length()) : "-" + last),
        nameOf(request));
  }

  /** The command's whole name, as far as there is such a command. */
  static String nameOf(Request request) {
    Command command = (Command) request.command();
    if (command != null && command.isContainer() && request.argc() > 1) {
      command = command.subcommand(request);
    }
    return command == null ? "<unknown>" : command.fullName();
  }
}

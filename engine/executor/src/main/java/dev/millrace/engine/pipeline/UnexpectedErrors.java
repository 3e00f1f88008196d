package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.keyspace.UserData;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.protocol.Request;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports errors caused by commands on a replication link, where the peer never reads replies. If a
 * command succeeded on the master but fails on this replica, the datasets have diverged. The errors
 * are counted in {@code unexpected_error_replies} and logged with Redis's wording.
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
   * Reports a failed command from the master.
   *
   * @param errors the number of errors, which can exceed one for EXEC
   */
  public void toMaster(Request request, ReplyWriter reply, long errors) {
    report("This replica is sending an error to its master", request, reply, errors);
  }

  /** Reports a failed command from a replica. */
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

  /** The command's full name, or a placeholder if it is unknown. */
  static String nameOf(Request request) {
    Command command = (Command) request.command();
    if (command != null && command.isContainer() && request.argc() > 1) {
      command = command.subcommand(request);
    }
    return command == null ? "<unknown>" : command.fullName();
  }
}

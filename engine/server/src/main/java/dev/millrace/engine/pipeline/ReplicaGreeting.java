package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Client;

/**
 * Lets a replica attach to a master that cannot write to its disk. Like a health check, a replica
 * starts with PING, but it tolerates only three specific errors. A health check must still fail, so
 * a connection's first PING gets one of those three errors, followed by the real cause.
 *
 * <p>Stateless; any thread.
 */
final class ReplicaGreeting {
  private static final String TOLERATED = "ERR operation not permitted: ";

  private ReplicaGreeting() {}

  /** The error for a PING that is refused for this reason. */
  static String refusal(Client client, String reason) {
    if (client.commands() > 0 || !reason.startsWith("MISCONF")) {
      return reason;
    }
    // A replica reads only 255 bytes of a line, and would parse the rest as the next reply.
    int firstSentence = reason.indexOf(". ");
    return TOLERATED + (firstSentence < 0 ? reason : reason.substring(0, firstSentence));
  }
}

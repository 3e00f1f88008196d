package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Client;

/**
 * Lets a replica attach to a master that cannot write to its disk. Such a master must fail PING,
 * for the sake of health checks. But a replica's handshake also starts with PING, and tolerates
 * only three specific errors. A connection's first PING therefore gets a tolerated error, with the
 * real cause appended.
 *
 * <p>Stateless; any thread.
 */
final class ReplicaGreeting {
  private static final String TOLERATED = "ERR operation not permitted: ";

  private ReplicaGreeting() {}

  /**
   * Returns the error reply for a refused PING, in a form that a connecting replica tolerates if
   * the cause is MISCONF.
   */
  static String refusal(Client client, String reason) {
    if (client.commands() > 0 || !reason.startsWith("MISCONF")) {
      return reason;
    }
    // A replica reads only 255 bytes of a line, and would parse the rest as the next reply.
    int firstSentence = reason.indexOf(". ");
    return TOLERATED + (firstSentence < 0 ? reason : reason.substring(0, firstSentence));
  }
}

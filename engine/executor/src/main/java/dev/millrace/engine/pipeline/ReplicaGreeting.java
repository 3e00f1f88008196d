package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Client;

/**
 * Lets a replica attach to a master that cannot write to its disk. Such a master must answer PING
 * with an error, so that health checks notice the problem. But a replica's handshake also starts
 * with PING. The replica tolerates only three specific errors, and aborts the handshake on any
 * other. So if PING is a connection's first command, the master replies with a tolerated error and
 * appends the real cause.
 *
 * <p>Stateless; any thread.
 */
final class ReplicaGreeting {
  private static final String TOLERATED = "ERR operation not permitted: ";

  private ReplicaGreeting() {}

  /**
   * Returns the error reply for a refused PING. If this is the connection's first command, a
   * MISCONF error is reworded so that a replica continues its handshake.
   */
  static String refusal(Client client, String reason) {
    if (client.commands() > 0 || !reason.startsWith("MISCONF")) {
      return reason;
    }
    // Send only the first sentence. A replica reads at most 255 bytes of a line, and would mistake
    // the rest for the next reply.
    int firstSentence = reason.indexOf(". ");
    return TOLERATED + (firstSentence < 0 ? reason : reason.substring(0, firstSentence));
  }
}

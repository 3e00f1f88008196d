package dev.millrace.engine.limits;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.NetworkSettings;
import dev.millrace.engine.config.OutputBufferLimits;
import dev.millrace.engine.pipeline.OutputBound;
import dev.millrace.engine.pubsub.Outbox;

/**
 * Decides when to pause a client that is not reading its replies (law L7). Normally a client is
 * paused at its own output limit. While all clients together have too many unread replies, a much
 * lower limit applies.
 *
 * <p>A client that has read all its replies is never paused, because that could deadlock. An
 * application may use several connections from one thread. It would wait for a reply on the paused
 * connection, and never read the others.
 *
 * <p>Owned by: executor thread.
 */
final class UnreadReplies implements OutputBound {
  /**
   * The reduced limit on one client's unread replies. It applies while all clients together have
   * too many unread replies.
   */
  static final long REDUCED_LIMIT_BYTES = 1 << 20;

  /**
   * A client that receives push messages is paused when its unread replies exceed this size. This
   * is half of the output limit at which the client would be closed. The other half is for push
   * messages, which keep arriving during the pause.
   */
  static final long PUSH_CLIENT_LIMIT_BYTES = Outbox.NORMAL_BYTES_MAX / 2;

  private final OutputBound perClient;
  private final ClientEviction allClients;
  private final NetworkSettings settings;

  /**
   * Creates the limiter.
   *
   * @param perClient applies {@code client-output-buffer-limit}, or its default, to a single client
   */
  UnreadReplies(OutputBound perClient, ClientEviction allClients, NetworkSettings settings) {
    this.perClient = perClient;
    this.allClients = allClients;
    this.settings = settings;
  }

  @Override
  public long thresholdBytes() {
    return Math.min(REDUCED_LIMIT_BYTES, perClient.thresholdBytes());
  }

  @Override
  public boolean mustPause(Client client) {
    if (client.isReplica()) {
      return false;
    }
    if (perClient.mustPause(client)) {
      return true;
    }
    boolean overBudget = allClients.isOverBudgetWith(client);
    if (hasHardLimit(client)) {
      return false;
    }
    long unread = client.waitingBytes();
    return overBudget
        ? unread > REDUCED_LIMIT_BYTES
        : unread > PUSH_CLIENT_LIMIT_BYTES && getsMessages(client);
  }

  private boolean hasHardLimit(Client client) {
    OutputBufferLimits limits = settings.clientOutputBufferLimit.value();
    return (client.isSubscriber() ? limits.pubsub() : limits.normal()).hardBytes() != 0;
  }

  private static boolean getsMessages(Client client) {
    return client.isSubscriber() || client.isMonitor() || client.tracking() != null;
  }
}

package dev.millrace.engine.limits;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.NetworkSettings;
import dev.millrace.engine.config.OutputBufferLimits;
import dev.millrace.engine.pipeline.OutputBound;
import dev.millrace.engine.pubsub.Outbox;

/**
 * Decides when to pause a client until it reads its replies (law L7). Normally the client's own
 * output limit applies. A much lower limit applies while all clients together have too many unread
 * replies. A client with no unread replies is never paused, because one application thread may be
 * using several connections in turn.
 *
 * <p>Owned by: executor thread.
 */
final class UnreadReplies implements OutputBound {
  /** The per-client limit on unread replies while the total across clients is too high. */
  static final long CROWDED_BYTES = 1 << 20;

  /**
   * The limit on unread replies for clients that also receive push messages. It leaves headroom,
   * because push messages cannot be paused and an overflow closes the client.
   */
  static final long BESIDE_MESSAGES_BYTES = Outbox.NORMAL_BYTES_MAX / 2;

  private final OutputBound own;
  private final ClientEviction all;
  private final NetworkSettings settings;

  /**
   * Creates the limiter.
   *
   * @param own applies {@code client-output-buffer-limit}, or its default, to a single client
   */
  UnreadReplies(OutputBound own, ClientEviction all, NetworkSettings settings) {
    this.own = own;
    this.all = all;
    this.settings = settings;
  }

  @Override
  public long harmlessBytes() {
    return Math.min(CROWDED_BYTES, own.harmlessBytes());
  }

  @Override
  public boolean holdsBack(Client client) {
    if (client.isReplica()) {
      return false;
    }
    if (own.holdsBack(client)) {
      return true;
    }
    boolean crowded = all.isCrowdedWith(client);
    if (hasHardLimit(client)) {
      return false;
    }
    long unread = client.waitingBytes();
    return crowded
        ? unread > CROWDED_BYTES
        : unread > BESIDE_MESSAGES_BYTES && getsMessages(client);
  }

  private boolean hasHardLimit(Client client) {
    OutputBufferLimits limits = settings.clientOutputBufferLimit.value();
    return (client.isSubscriber() ? limits.pubsub() : limits.normal()).hardBytes() != 0;
  }

  private static boolean getsMessages(Client client) {
    return client.isSubscriber() || client.isMonitor() || client.tracking() != null;
  }
}

package dev.millrace.engine.limits;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.RunState;
import dev.millrace.engine.config.NetworkSettings;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.pipeline.Periodic;
import java.util.List;

/**
 * Closes connections that have been idle for {@code timeout} seconds, and connections that are
 * deadlocked. In a deadlock, the client reads no replies until it has sent all its requests, while
 * the server has stopped reading requests at {@code client-query-buffer-limit}.
 *
 * <p>Owned by: executor thread.
 */
final class IdleClients implements Periodic {
  /**
   * A client counts as deadlocked if it is over {@code client-query-buffer-limit} and has read no
   * replies for this long. A client that keeps reading is slowed down, but not closed.
   */
  private static final long DEADLOCK_MILLIS = 5_000;

  private static final long SECOND_MILLIS = 1_000;

  private final Clients clients;
  private final NetworkSettings settings;

  IdleClients(Clients clients, NetworkSettings settings) {
    this.clients = clients;
    this.settings = settings;
  }

  @Override
  public void tick(long nowMillis) {
    long timeoutMillis = settings.timeout.value() * SECOND_MILLIS;
    for (Client client : List.copyOf(clients.all())) {
      Connection connection = client.connection();
      if (connection == null || client.isReplica()) {
        continue;
      }
      long quietMillis = connection.idleMillis(nowMillis);
      if (client.unsent().held() > 0 || connection.hasHeldReplies()) {
        // The client's reply is held until the AOF write completes, so the client does not count as
        // idle.
        client.interacted(nowMillis, null);
        continue;
      }
      long idleMillis = Math.min(quietMillis, nowMillis - client.lastInteractionMillis());
      if (client.runState() == RunState.UNREAD_REPLIES
          && connection.isInputOverLimit()
          && idleMillis > DEADLOCK_MILLIS) {
        connection.closeForInputLimit();
      } else if (timeoutMillis > 0
          && idleMillis > timeoutMillis
          && !waitsForServer(client, connection)) {
        connection.close();
      }
    }
  }

  /** A batch in flight may be anywhere: in the request ring, deferred, blocked or paused. */
  private static boolean waitsForServer(Client client, Connection connection) {
    return (connection.hadBatchInFlight() && client.runState() != RunState.UNREAD_REPLIES)
        || client.isSubscriber()
        || client.isMonitor();
  }
}

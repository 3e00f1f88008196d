package dev.millrace.engine.limits;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.config.NetworkSettings;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.pipeline.Periodic;
import java.util.List;

/**
 * Closes the connections of clients that have asked for nothing during {@code timeout} seconds, and
 * wait for nothing either.
 *
 * <p>Owned by: executor thread.
 */
final class IdleClients implements Periodic {
  private static final long SECOND_MILLIS = 1_000;

  private final Clients clients;
  private final NetworkSettings settings;

  IdleClients(Clients clients, NetworkSettings settings) {
    this.clients = clients;
    this.settings = settings;
  }

  @Override
  public void tick(long nowMillis) {
    long seconds = settings.timeout.value();
    if (seconds == 0) {
      return;
    }
    for (Client client : List.copyOf(clients.all())) {
      if (client.repliesHeld() > 0) {
        // It waits for the disk. Its idle time starts when it has its reply.
        client.interacted(nowMillis, null);
      }
      Connection connection = client.connection();
      if (connection != null
          && !client.isReplica()
          && !client.isBlocked()
          && !client.isSuspended()
          && !client.isSubscriber()
          && !client.isMonitor()
          && nowMillis - client.lastInteractionMillis() > seconds * SECOND_MILLIS) {
        connection.close();
      }
    }
  }
}

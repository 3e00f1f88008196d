package dev.millrace.engine.admin;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.tracking.Tracking;

/**
 * The Clients section of INFO.
 *
 * <p>Owned by: executor thread.
 */
public record ClientsInfo(Config config, ServerStatus server, Clients clients, Tracking tracking) {
  public InfoSection section() {
    return InfoSection.of("Clients", this::write);
  }

  private void write(InfoWriter out) {
    long replicas = clients.all().stream().filter(client -> client.isReplica()).count();
    int masters = clients.master() == null ? 0 : 1;
    out.field("connected_clients", clients.size() + masters - replicas);
    out.field("cluster_connections", server.nodeConnections());
    out.field("maxclients", config.network.maxclients.value());
    long input = 0;
    long output = 0;
    for (Client client : clients.all()) {
      input = Math.max(input, ClientMemory.queryBytes(client));
      output = Math.max(output, client.waitingBytes());
    }
    out.field("client_recent_max_input_buffer", input);
    out.field("client_recent_max_output_buffer", output);
    out.field("blocked_clients", clients.blockedCount());
    out.field("tracking_clients", tracking.clients());
    out.field("clients_in_timeout_table", 0);
  }
}

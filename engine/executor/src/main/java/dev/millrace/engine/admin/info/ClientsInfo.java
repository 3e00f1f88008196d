package dev.millrace.engine.admin.info;

import dev.millrace.engine.admin.clients.ClientMemory;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Pauses;
import dev.millrace.engine.command.Pauses.Reason;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.tracking.Tracking;
import java.util.function.Predicate;

/**
 * The Clients section of INFO.
 *
 * <p>Owned by: executor thread.
 */
public record ClientsInfo(
    Config config, ServerStatus server, Clients clients, Tracking tracking, Call call) {
  /** Redis counts a client as active for this long after a request. */
  private static final long ACTIVE_MILLIS = 512;

  public InfoSection section() {
    return InfoSection.of("Clients", this::write);
  }

  private void write(InfoWriter out) {
    long replicas = count(Client::isReplica);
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
    if (!call.repliesAsRedis70()) {
      writeLaterFields(out);
    }
  }

  private void writeLaterFields(InfoWriter out) {
    long activeSince = call.serverMillis() - ACTIVE_MILLIS;
    out.field("active_clients", count(client -> client.lastInteractionMillis() > activeSince));
    out.field("pubsub_clients", count(Client::isSubscriber));
    out.field("watching_clients", count(client -> client.watcher().isWatching()));
    out.field("total_watched_keys", call.watches().watchedKeys());
    out.field("total_blocking_keys", call.waiters().waitedKeys());
    out.field("total_blocking_keys_on_nokey", call.waiters().keysWaitedForAnything());
    writePause(out, clients.pauses(), call.serverMillis());
  }

  /** INFO is too rare to be JIT-compiled, and a stream is slow in the interpreter. */
  private int count(Predicate<Client> condition) {
    int count = 0;
    for (Client client : clients.all()) {
      count += condition.test(client) ? 1 : 0;
    }
    return count;
  }

  private static void writePause(InfoWriter out, Pauses pauses, long nowMillis) {
    String actions = pauses.ofReads(nowMillis) == Reason.NONE ? "write" : "all";
    out.field("paused_actions", pauses.isPaused(nowMillis) ? actions : "none");
    out.field("paused_timeout_milliseconds", pauses.remainingMillis(nowMillis));
    out.field(
        "paused_reason",
        switch (pauses.ofWrites(nowMillis)) {
          case SHUTDOWN -> "shutdown_in_progress";
          case FAILOVER -> "failover_in_progress";
          case CLIENT_PAUSE -> "client_pause";
          case NONE, DISK, SLOT_HANDOFF, SLOT_ARRIVAL, MIGRATE -> "none";
        });
  }
}

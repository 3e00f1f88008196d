package dev.millrace.engine.server;

import dev.millrace.engine.acl.AccessControl;
import dev.millrace.engine.admin.clients.ClientDescription;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.pubsub.Messaging;
import dev.millrace.engine.tracking.Tracking;

/**
 * Client state outside the dataset: subscriptions, tracked keys and ACL users.
 *
 * <p>Owned by: executor thread.
 */
final class ClientServices implements AutoCloseable {
  private final Messaging messaging;
  private final Tracking tracking;
  private final AccessControl access;

  ClientServices(Core core) {
    Config config = core.config();
    Dataset dataset = core.dataset();
    Clients clients = core.clients();
    messaging =
        new Messaging(dataset.clientMemory, clients, config, core.environment()::currentTimeMicros);
    messaging.listenTo(dataset.call, dataset.keyspace);
    tracking =
        new Tracking(
            dataset.clientMemory,
            clients,
            dataset.call,
            messaging.outbox(),
            config.network.trackingTableMaxKeys::value,
            core.environment().newRandom());
    dataset.call.onKeyChange(tracking);
    access =
        new AccessControl(
            config.server,
            core.commands(),
            dataset.clientMemory,
            clients,
            messaging.pubSub(),
            dataset.clock::wallMillis,
            client ->
                ClientDescription.line(
                    client, dataset.clock.getAsLong(), core.commands().version()));
    config.server.requirepass.onChange(access::applyRequirepass);
  }

  Messaging messaging() {
    return messaging;
  }

  Tracking tracking() {
    return tracking;
  }

  AccessControl access() {
    return access;
  }

  /** Ends the subscriptions and the tracking of a client. */
  void forget(Client client) {
    messaging.forget(client);
    tracking.disable(client);
  }

  @Override
  public void close() {
    messaging.close();
    tracking.close();
    access.close();
  }
}
